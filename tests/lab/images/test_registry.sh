#!/bin/bash
# Images from a registry with a password (Debian's docker-registry): the login comes with the
# service, and only nodes that run its tasks get it.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
if ! command -v docker-registry >/dev/null; then
	lab_begin 0
	unavailable "images from a registry with a password" "no docker-registry"
	lab_end
fi
lab_begin 3 --insecure-registry 0.0.0.0/0

registry=$("$LAB" ip 1):5000
image=$registry/box
login=$LAB_TMP/login

with_login() { x 1 env DOCKER_CONFIG="$login" "$@"; }
task() { d "$1" ps -q --filter label=com.docker.swarm.service.name="$2"; }
# The password, also in base64 at each of the three offsets.
forms="s3same|czNzYW1l|Mzc2FtZ|zM3NhbW"
# traces I: files on host I that hold the login.
traces() { holders "$1" -E "$forms" /run /var/lib/swarmbox /var/lib/docker /var/log; }

check "the registry answers" registry_start 1
is_podman() { [[ $(engine_words 1) == *podman* ]]; }
if is_podman; then # it tries a login only with TLS
	mkdir "$login"
	printf '{"auths": {"%s": {"auth": "%s"}}}' "$registry" "$(printf me:s3same | base64)" >"$login/config.json"
else
	check "docker logs in" x 1 sh -c "echo s3same | docker --config $login login -u me --password-stdin $registry"
fi
check "an image is there" x 1 sh -c "docker tag lab/box $image && docker --config $login push $image"
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "with a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
check "and another one" join 3 --token "$(token 1 worker)" "$(address 1)"
here=node.hostname==$(x 2 hostname)

is_refused() {
	has 'no basic auth credentials|[Uu]nauthorized|denied|authentication required' sb 1 service create --name no --constraint "$here" "$image"
}
check "without the login, the manager's copy does not pass for a local image" is_refused
check "that copy loses its name" eval 'sb 1 service rm no && d 1 rmi "$image" && eventually 30 is "" d 2 ps -aq &&
	d 2 rmi -f "$image"'
check "without the login a task cannot start" is_refused
check "it goes" sb 1 service rm no
check "with the login it can" with_login "$SWARMBOX" service create --name web --with-registry-auth \
	--constraint "$here" "$image"
check "docker's client gives it, too" with_login env DOCKER_HOST=unix:///run/swarmbox/docker.sock \
	docker service create -q --name dock --with-registry-auth --constraint "$here" "$image"
image_of() { sb 1 service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' "$1"; }
is_podman || check "both have the registry's digest" has "^$image:latest@sha256:[0-9a-f]{64}$" image_of web
check "which is the same" is "$(image_of dock)" image_of web
check "lists show the tag" has " $image:latest( |\$)" sb 1 service ls
id=$(task 2 web)
check "a new login" with_login "$SWARMBOX" service update --with-registry-auth web
check "restarts no task" is "$id" task 2 web
cat >"$LAB_TMP/shop.yml" <<Y
services: {web: {image: $image, deploy: {placement: {constraints: ["$here"]}}}}
Y
x 2 docker rmi -f "$image" >/dev/null 2>&1
check "a stack without a login gets a warning" has "has found no login for $image: " \
	sb 1 stack deploy -d --with-registry-auth -c "$LAB_TMP/shop.yml" bare
check "  and goes" sb 1 stack rm bare
install -D "$login/config.json" "$LAB_TMP/session/containers/auth.json"
check "a stack gives the login, also Podman's" x 1 env -u DOCKER_CONFIG XDG_RUNTIME_DIR="$LAB_TMP/session" \
	"$SWARMBOX" stack deploy --with-registry-auth -c "$LAB_TMP/shop.yml" shop
# push_other TEXT: another image with the same tag.
push_other() {
	x 1 sh -c "c=\$(docker create lab/box); echo $1 >/run/$1; docker cp /run/$1 \$c:/version; rm /run/$1
		docker commit \$c $image && docker rm \$c && docker --config $login push $image"
}
deploy() { with_login "$SWARMBOX" stack deploy --with-registry-auth -c "$LAB_TMP/shop.yml" "$@" shop; }
version() { d 2 exec "$(task 2 shop_web)" cat /version; }
id=$(task 2 shop_web)
check "a new image with the same tag" push_other two
check "is not asked for with --resolve-image changed" deploy --resolve-image changed
check "so the task stays" is "$id" task 2 shop_web
if is_podman; then
	skip "digests" "Podman cannot ask a registry for one"
else
	check "diff sees the new image" has '\+ .*Image: .*@sha256:' with_login "$SWARMBOX" stack diff --with-registry-auth -c "$LAB_TMP/shop.yml" shop
	check "a deploy starts new tasks" deploy
	check "with the new image" is two version
	check "deploying once more changes nothing" deploy
	check "it stays" is two version
fi
check "it is not in the API" not has "$forms" sb 1 service inspect web
check "nor on the worker's disk" is "" traces 2
check "nor on another one's" is "" traces 3
check "nor unsealed on the manager's" is "" traces 1
lab_end
