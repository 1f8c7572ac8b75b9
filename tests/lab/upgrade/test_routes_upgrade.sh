#!/bin/bash
# The manager's upgrade, and its way back, open and close no site: neither a router that lb serves,
# nor a router that lb leaves to Traefik, nor a further route. The worker keeps the last release.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
lab_begin 2

old() { SWARMBOX=$OLD "$@"; }
restart_manager() { sb_kill 1 && start 1 && eventually 30 sb 1 node update --label-add "round=$RANDOM" h1; }
create() { old sb 1 service create -q --no-resolve-image --constraint node.hostname==h1 --name "$@"; }
# statuses HOST: at both nodes.
statuses() {
	for i in 1 2; do
		x 0 curl -s -o /dev/null -w '%{http_code}\n' -m 2 -H "Host: $1" "$("$LAB" ip "$i")/cgi-bin/who" || true
	done | xargs
}
sites() { echo "$(statuses wiki.test), $(statuses shop.test)"; }
stays() { eventually 20 is "$1" sites && always 2 is "$1" sites; }

check "the last release" old sb 1 init --advertise-addr "$(address 1)"
check "  holds its level" old sb 1 swarm update --hold-level
check "  has a worker" old join 2 --token "$(old token 1 worker)" "$(address 1)"
check "  a router" create wiki -l traefik.enable=true -l 'traefik.http.routers.r.rule=Host(`wiki.test`)' lab/box
check "  and a further route" create shop --label=swarmbox.http.{,api.}{host=shop.test,port=80} \
	--label=swarmbox.http.{allow=192.0.2.1,api.path=/cgi-bin} lab/box
check "  and serves both" eventually 30 is "200 200, 200 200" sites || lab_end
check "this version" restart_manager
check "  follows" has 'Traefik Labels:.*follow' eval 'sb 1 info | xargs'
check "  and serves both" stays "200 200, 200 200"

check "the way back" old restart_manager
check "  serves both" stays "200 200, 200 200"
check "  but no router beside a Traefik" create proxy --replicas 0 -p 443:443 lab/box --providers.swarm
check "  at either node" eventually 20 is "404 404, 200 200" sites
check "this version again" restart_manager
check "  keeps that" stays "404 404, 200 200"
check "Traefik goes" sb 1 service rm proxy
check "  and the router stays closed" stays "404 404, 200 200"
check "the way back" old restart_manager
check "  leaves it closed, too" stays "404 404, 200 200"

check "this version for good" restart_manager
check "  the hold ends" sb 1 swarm update --hold-level=false
check "  the level rises" eventually 20 has "Level: $NEW_LEVEL" sb 1 info
check "  which changes no site" stays "404 404, 200 200"
check "the next deploy says what it closes" has 'route shop.api inherits allow' sb 1 service update -q shop
check "  and closes it" eventually 20 is "404 404, 403 403" sites
check "the release's command only removes the setting, and learns that it stays" \
	has 'stays "ignore"' old sb 1 swarm update --traefik-labels follow
check "this version's command" sb 1 swarm update --traefik-labels follow
check "  opens the router" eventually 20 is "200 200, 403 403" sites
lab_end
