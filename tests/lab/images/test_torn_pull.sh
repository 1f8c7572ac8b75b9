#!/bin/bash
# `compose up` repairs an image whose pull a power cut has left with an empty file, on both of Docker's stores.
# The damage is imitated; cluster/test_small_machine.sh cuts the power of a machine.
# shellcheck disable=SC2317,SC2329 # check calls the functions
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
command -v docker-registry >/dev/null || { unavailable "torn pulls" "no docker-registry"; lab_end; }
hosts_of classic containerd || lab_end
image=$("$LAB" ip 1):5000/app
echo "services: {app: {image: '$image'}}" >"$LAB_TMP/compose.yaml"

mkdir "$LAB_TMP/login"
echo "{\"auths\": {\"${image%/*}\": {\"auth\": \"$(printf me:s3same | base64)\"}}}" >"$LAB_TMP/login/config.json"

with_login() { x "$1" env DOCKER_CONFIG="$LAB_TMP/login" "${@:2}"; }
publish() { build 1 "$image" whole && with_login 1 docker push "$image" && d 1 rmi "$image" && d 1 builder prune -af; }
tear() {
	x "$1" curl -sSf --unix-socket /run/swarmbox/docker.sock -d "{\"Step\": 1, \"Name\": \"$image:latest\"}" \
		http://swarm/swarm/images/flush && with_login "$1" docker pull "$image" &&
		x "$1" sh -c 'rm /run/swarmbox/.pull.* && find /var/lib/docker -name version -size +0 -exec truncate -s 0 {} +'
}
up() { with_login "$1" "$SWARMBOX" compose -p p -f "$LAB_TMP/compose.yaml" up -d --wait "${@:2}"; }

check "a registry" registry_start 1
check "  has an image" publish
for i in 1 2; do
	check "$(store_of $i): a swarm" sb $i init --advertise-addr "$(address $i)"
	check "  a pull is torn" tear $i
	check "  its file is empty" is "" d $i run --rm "$image" cat /version
	check "  up pulls again" has "again: the host went down" up $i
	check "  and runs the whole image" is whole versions p_app $i
	check "  the next pull is an ordinary one" not has "went down" up $i --pull always
done
lab_end
