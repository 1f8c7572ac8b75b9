#!/bin/bash
# An upgrade from the release 47c62312 applies only the guards. New routes come with the next deploy,
# which names them.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 1
# shellcheck source=tests/lab/guards.sh
. "$here/../guards.sh"
NEW=$SWARMBOX
OLD=${BUILD:-$LAB_TREE/build}/47c62312/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" 47c62312 || lab_end

# As in a failed trial, the daemon ends without a handover, and lb serves on.
restart_as() { x 1 kill -9 "$(daemon 1)" && SWARMBOX=$1 && eventually 10 start 1; }

SWARMBOX=$OLD
check "the release makes a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a stack" deploy
check "  and a stranger" create_stranger
for url in other.test places.test sso.test; do
	check "  and leaves $url open" eventually 40 is 200 status $url
done
check "  and its credentials readable" has netmap.json readable 65534
containers=$(d 1 ps -q)

x 0 python3 "$here/../traffic.py" ask "$LAB_TMP" 1 50 "$("$LAB" ip 1)" 80 >"$LAB_TMP/load" &
client=$!
trap 'touch "$LAB_TMP/stop"; wait $client; lab_leave' EXIT

check "requests begin" eventually 20 test -e "$LAB_TMP/begun"
check "the level is held" sb 1 swarm update --hold-level
check "the upgrade" restart_as "$NEW"
check_guards
check "the way back" restart_as "$OLD"
check "  has the former routes" eventually 20 is 200 status places.test
check "the upgrade again" restart_as "$NEW"
check "the level may rise" eventually 20 sb 1 swarm update --hold-level=false
check "  and does" eventually 30 has '"SwarmboxLevel": ?([3-9])' x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm
check_guards
touch "$LAB_TMP/stop"
wait $client
check "a route with a header's value has failed no request" has '^[1-9][0-9]* 0 ' cat "$LAB_TMP/load"
check "no new route is served" is 404 status new.test
check "  and health names its guard" has 'swarmbox.http.new.allow applies to no route' health

check "the next deploy" deploy
check "  names the new route" has 'now serves the route shop_places.new \(new.test\)' cat "$LAB_TMP/deployed"
check "  which has its guard" eventually 10 is 403 status new.test
check "all is well" eventually 30 has 'All is well' health
check "the containers have stayed" is "$containers" d 1 ps -q
lab_end
