#!/bin/bash
# containerd's store notes a pull for each base of BuildKit, and omits a registry's port. Still, an update
# pulls a registry's image, a local image is never pulled over, and its rollback works.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
hosts_of "${STORE:-containerd}" "${STORE:-containerd}" || lab_end
registry=$("$LAB" ip 2):5000
mkdir "$LAB_TMP/login"
export DOCKER_CONFIG=$LAB_TMP/login

outage() { x 1 iptables "$1" OUTPUT -p tcp --dport 5000 -j REJECT --reject-with tcp-reset; }
publish() { build 2 "$1" "$2" && d 2 push -q "$1"; }
create() { sb 1 service create -q --name "$1" --update-monitor 1s --with-registry-auth --no-resolve-image "$2"; }
as_base() { printf 'FROM %s\nRUN true\n' "$1" | x 1 docker buildx build -qt tests --network none -; }
built() { in_host_build "$1" "$2" && as_base "$1"; }
loaded() { build 2 "$1" "$2" && d 2 save "$1" | d 1 load && as_base "$1"; }
in_host_build() {
	printf 'FROM lab/box\nRUN echo %s >/version\nSTOPSIGNAL KILL\nCMD sleep 1000\n' "$2" |
		x 1 docker buildx build -qt "$1" --network none "${@:3}" -
}
c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }

# rolls_back HOW NAME: deploys two releases of a base image that is built or loaded, and then rolls
# back to the first.
rolls_back() {
	mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" || return
	echo "services: {web: {image: '$2', restart: always, network_mode: none,
  deploy: {update_config: {monitor: 1ms}}}}" >compose.yaml
	check "$2 is $1, and runs" eval "$1 $2 $1-1 && c up -d --wait"
	check "  then its next version" eval "$1 $2 $1-2 && c up -d --wait && is $1-2 versions $1_web 1"
	check "  a prune takes what nothing holds" eval 'd 1 container prune -f && d 1 image prune -f'
	check "  the rollback runs the first" eval "c rollback && is $1-1 versions $1_web 1"
	check "  the project ends" c down
}

check "a registry with a port" eval 'registry_start 2 && echo s3same | d 2 login -u me --password-stdin "$registry"'
check "a swarm" sb 1 init --advertise-addr "$(address 1)"

check "the node has pulled an image by hand" eval 'publish "$registry/app" 1 && d 1 pull -q "$registry/app"'
check "  which a service runs" create app "$registry/app"
check "an update gets the registry's next version" eval 'publish "$registry/app" 2 && sb 1 service update -q --force app'
check "  and runs it" is 2 versions app 1

check "the node builds and pushes in one step" in_host_build "$registry/api" 1 --push
check "  and runs that" create api "$registry/api"
check "an update gets the registry's next version" eval 'publish "$registry/api" 2 && sb 1 service update -q --force api'
check "  and runs it" is 2 versions api 1

check "the registry has an image" publish "$registry/blog" theirs
check "  and the node a build of that name, which is a base" built "$registry/blog" ours
check "a service runs the build" eval 'create blog "$registry/blog" && is ours versions blog 1'
check "  also after an update" eval 'sb 1 service update -q --force blog && is ours versions blog 1'
check "the services end" sb 1 service rm app api blog

rolls_back built blog
rolls_back loaded me/wiki
check "the registry is down" outage -I
rolls_back built "$registry/news"
rolls_back loaded "$registry/notes"
lab_end
