#!/bin/bash
# The logins, tokens and scripts of the release 04788534 work unchanged: with managers of both
# versions, and after the level has risen.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 3
# shellcheck source=tests/lab/team.sh
. "$here/../team.sh"
NEW=$SWARMBOX
OLD=${BUILD:-$LAB_TREE/build}/04788534/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" 04788534 || lab_end

old() { x "$1" "$OLD" "${@:2}"; }
upgrade() { x "$1" kill -9 "$(daemon "$1")" && SWARMBOX=$NEW && eventually 10 start "$1"; }
replicas=0
check_all_work() {
	replicas=$((replicas + 1))
	check "  the operator's session scales" eventually 20 is 200 \
		status browser ann "/swarm/act/shop_web?do=scale&replicas=$replicas" -X POST
	check "  the read-only session reads" has '"name":"shop_web"' browser bob /swarm/view
	check "  but changes nothing" is 403 status browser bob '/swarm/act/shop_web?do=restart' -X POST
	check "  the token reads metrics" has '^swarm_service_replicas' program "$metrics" /metrics
	check "  and gets no new right" is 403 status program "$metrics" /swarm/audit
	check "  the deploy token rolls back" is 200 status program "$ci" '/swarm/stacks/shop/rollback?to=1&detach=1' -X POST
	check "  in its name" is ci eval "old 1 stack history shop --format '{{.By}}' | tail -n 1"
	check "  the release's commands get a join token" has '^SWMTKN' old 1 swarm join-token -q worker
	check "  run a command in a task" eventually 20 is hello old 1 service exec shop_web echo hello
	check "  and make a link" has '#login=' old 1 web
	check "  root's link is still called admin" has '#login=' sb 1 web
	check "  and removed by that name" sb 1 web rm admin
	check "  the list has the release's columns" is 'ci deploy:shop token' \
		eval "sb 1 web ls --format '{{.Name}} {{.Role}} {{.Kind}}' | grep '^ci '"
}

SWARMBOX=$OLD
check "the release makes a swarm" sb 2 init --advertise-addr "$(address 2)"
for host in 1 3; do check "  with manager $host" join $host --token "$(token 2 manager)" "$(address 2)"; done
echo 'services: {web: {image: lab/box, stop_grace_period: 0s}}' >"$LAB_TMP/shop.yml"
check "  a stack" sb 1 stack deploy --detach=false -c "$LAB_TMP/shop.yml" shop
check "  and the page" open_page
check "an operator logs in" eventually 10 is 200 log_in ann "$(sb 1 web --name ann)"
check "and a reader" eventually 10 is 200 log_in bob "$(sb 1 web --read-only --name bob)"
metrics=$(sb 1 web token prometheus)
ci=$(sb 1 web token --stack shop ci)

check "one manager is upgraded" upgrade 1
check_all_work
check "  a login for one stack is refused" fails "needs level 4" sb 1 web --stack shop
check "  also by the release's manager" fails "needs level 4" sb 2 web --stack shop
check "  as is the audit log" fails "needs level 4" sb 1 audit
check "the others are upgraded" eval "upgrade 3 && eventually 30 sb 1 node ls && upgrade 2"
check "  and the level rises" eventually 60 sb 1 audit
check_all_work
check "  the old session has entries" has '^login\|ann\|\|service update\|shop_web$' entries 2
check "  and the old token" has '^token\|ci\|\|stack rollback\|shop$' entries 2
check "  whose maker is unknown, but not its last use" has ' ci .* unknown +20\S+Z$' sb 1 web ls
check "revoking names the logins of unknown makers" has 'maker is unknown' sb 1 web revoke ann
lab_end
