#!/bin/bash
# The upgrade from 0.8 opens and closes no route, and a service's next deploy closes what it inherits.
# The worker keeps 0.8, and must enforce the same.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
lab_begin 2

old() { SWARMBOX=$OLD "$@"; }
restart_manager() { sb_kill 1 && start 1 && eventually 30 sb 1 node update --label-add "round=$RANDOM" h1; }
create() { old sb 1 service create -q --no-resolve-image --constraint node.hostname==h1 --name "$@" lab/box; }
status() { x 0 curl -s -o /dev/null -w '%{http_code}\n' -m 2 -H "Host: $2" "$("$LAB" ip "$1")/cgi-bin/who" || true; }
# Prints the status of the other service's route and of the route with the empty label, at both nodes.
routes() { for host in api.test hook.test; do status 1 "$host" && status 2 "$host"; done | xargs; }
health() { sb 1 health || true; }
stays() { eventually 20 is "$1" routes && always 2 is "$1" routes; }

check "the last release" old sb 1 init --advertise-addr "$(address 1)"
check "  has a worker" old join 2 --token "$(old token 1 worker)" "$(address 1)"
check "  a site with an empty label" create site --label=swarmbox.http.{host=api.test\,hook.test,port=80,allow=192.0.2.1} \
	--label=swarmbox.http.hook.{host=hook.test,port=80,path=/cgi-bin,allow=}
check "  and another service below it" create api --label=swarmbox.http.{host=api.test,port=80,path=/cgi-bin}
check "  and leaves both open" eventually 30 is "200 200 200 200" routes || lab_end
check "this version" restart_manager
check "  raises the level" eventually 20 has "Level: $NEW_LEVEL" sb 1 info
check "  and changes no route" stays "200 200 200 200"
check "  but health names it" has 'route api takes requests of route site without its allow' health
check "the next deploy says what it closes" has 'route api inherits allow from route site' sb 1 service update -q api
check "  and closes it" eventually 20 is "403 403 200 200" routes
check "the empty label is refused" fails 'hook.allow is empty' sb 1 service update -q site
check "  also for the release's command" fails 'hook.allow is empty' old sb 1 service update -q site
check "  but scaling works" sb 1 service scale -d site=2
check "without that label" sb 1 service update -d --label-rm swarmbox.http.hook.allow site
check "  its route is closed" eventually 20 is "403 403 403 403" routes
check "the value off" sb 1 service update -d --label-add swarmbox.http.allow=off api
check "  opens only its own route" eventually 20 is "200 200 403 403" routes
lab_end
