#!/bin/bash
# A project that 0.6 has spread stays so, until the command that `up` and `health` name gathers its
# neighbours. 0.6's ties hold for its revisions, and for its client.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 2
NEW=$SWARMBOX OLD=${BUILD:-$LAB_TREE/build}/6b0127b3/build/swarmbox
[ -x "$OLD" ] || check "0.6 builds" "$LAB_TREE/tests/lab/previous" 6b0127b3 || lab_end
OLD=$(readlink -f "$OLD")
mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'END'
x-box: &box {image: lab/box, restart: always}
services:
  camera: {<<: *box, ipc: host, volumes: ["clips:/clips"]}
  gateway: {<<: *box, extra_hosts: ["host.docker.internal:host-gateway"], environment: [VERSION]}
  detector: {<<: *box, ipc: host}
  web: *box
volumes: {clips: {}}
END
export VERSION=1

up() { sb 1 compose up -d --wait "$@"; }
old() { SWARMBOX=$OLD "$@"; }
availability() { sb 1 node update --availability "$@"; }
containers() { for i in 1 2; do d "$i" ps -q | sort | xargs -r "$LAB" d "$i" inspect -f '{{.Id}} {{.State.StartedAt}}'; done; }
# hosts SERVICE...: where each one runs, or "-".
hosts() {
	local name
	for name; do sb 1 service ps --format '{{.CurrentState}} {{.Node}}' "$name" | grep -oP '^Running .* \Kh.$' || echo -; done | xargs
}
shop() { hosts shop_{camera,gateway,detector,web}; }
# waits_in_drain SERVICE: it stops with h1, does not start on h2, and returns with h1.
waits_in_drain() {
	availability drain h1 && eventually 20 is 0 running 1 && always 3 is - hosts "$1" &&
		availability active h1 && eventually 20 is h1 hosts "$1"
}

SWARMBOX=$OLD
check "0.6 runs two services" eval 'sb 1 init --advertise-addr $(address 1) && up camera gateway'
check "  a second host joins" eval 'join 2 --token $(token 1 worker) $(address 1) && eventually 10 has "h2 +Ready" sb 1 node ls'
check "  and gets the others" eval 'up && is "h1 h1 h2 h2" shop' || lab_end
before=$(containers)

SWARMBOX=$NEW
check "the upgrade" eval 'sb_kill 1 TERM && start 1 && sb_kill 2 TERM && sb 2 worker --foreground=false'
check "  reaches the new level" eventually 30 has "\"SwarmboxLevel\": ?$NEW_LEVEL" \
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm
check "  and moves nothing" always 5 is "$before" containers
apart="ipc: host.*'swarmbox service rebalance shop_detector'"
check "an unchanged up names the parted neighbours" has "$apart" up
check "  and replaces no container" always 3 is "$before" containers
check "  health has a notice" eventually 20 has "^notice .*$apart" sb 1 health
check "  and nothing worse" sb 1 health
read -ra advice < <(sb 1 health | grep -oP "'swarmbox \Kservice rebalance[^']*")
check "its command" sb 1 "${advice[@]}"
check "  gathers only the neighbours" eventually 10 is "h1 h1 h1 h2" shop
check "  and ends the notice" eventually 20 not has rebalance sb 1 health
check "host-gateway still holds its service" waits_in_drain shop_gateway
check "  and the neighbours return together" eventually 20 is "h1 h1 h1 h2" shop

VERSION=2 check "a release" up
check "  and a rollback to 0.6's revision" sb 1 compose rollback 2
check "  which has its version" is 1 sb 1 service exec shop_gateway sh -c 'echo $VERSION'
check "  and its tie" waits_in_drain shop_gateway

check "up again" up
before=$(containers)
check "0.6's client deploys the same file" old up
check "  and replaces no container" is "$before" containers
check "it deploys a new project, while h2 is emptier" old sb 1 compose -p blog up -d --wait gateway
check "  on the manager" is h1 hosts blog_gateway
check "  with its tie" waits_in_drain blog_gateway
check "  all is well" eventually 30 sb 1 health
lab_end
