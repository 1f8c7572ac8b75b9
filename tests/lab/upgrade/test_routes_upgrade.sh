#!/bin/bash
# The upgrade from 0.7 opens and closes no site: neither a router that lb serves, nor a router that lb
# leaves to Traefik, nor a further route.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
lab_begin 1

old() { SWARMBOX=$OLD "$@"; }
restart_manager() { sb_kill 1 && start 1 && eventually 30 sb 1 node update --label-add "round=$RANDOM" h1; }
create() { old sb 1 service create -q --no-resolve-image --constraint node.hostname==h1 --name "$@"; }
status() { x 0 curl -s -o /dev/null -w '%{http_code}' -m 2 -H "Host: $1" "$("$LAB" ip 1)/cgi-bin/who" || true; }
sites() { echo "$(status wiki.test) $(status shop.test)"; }
stays() { eventually 20 is "$1" sites && always 2 is "$1" sites; }
begin_old_swarm() {
	check "0.7" old sb 1 init --advertise-addr "$(address 1)"
	check "  has a router" create wiki -l traefik.enable=true -l 'traefik.http.routers.r.rule=Host(`wiki.test`)' lab/box
	check "  and a further route" create shop --label=swarmbox.http.{,api.}{host=shop.test,port=80} \
		--label=swarmbox.http.{allow=192.0.2.1,api.path=/cgi-bin} lab/box
	check "  and serves both" eventually 30 is "200 200" sites || lab_end
}

begin_old_swarm
check "this version" restart_manager
check "  raises the level" eventually 20 has "Level: $NEW_LEVEL" sb 1 info
check "  follows" has 'Traefik Labels:.*follow' eval 'sb 1 info | xargs'
check "  and serves both" stays "200 200"
check "the next deploy says what it closes" has 'route shop.api inherits allow' sb 1 service update -q shop
check "  and closes it" eventually 20 is "200 403" sites

check "a blank host" host_clean 1
begin_old_swarm
check "  but no router beside a Traefik" create proxy --replicas 0 -p 443:443 lab/box --providers.swarm
check "  which closes that site" eventually 20 is "404 200" sites
check "this version" restart_manager
check "  keeps that" stays "404 200"
check "Traefik goes" sb 1 service rm proxy
check "  and the router stays closed" stays "404 200"
check "the operator's choice" sb 1 swarm update --traefik-labels follow
check "  opens the router" eventually 20 is "200 200" sites
lab_end
