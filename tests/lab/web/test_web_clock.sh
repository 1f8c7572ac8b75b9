#!/bin/bash
# Logins and tokens at the ports of three managers, after the leader's clock was 40 days ahead. Needs
# SWARMBOX=build/clock/swarmbox.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/swarm.sh
. "$(dirname "$0")/../swarm.sh"
if [[ $SWARMBOX != */clock/swarmbox ]]; then
	skip "a clock that is set" "needs SWARMBOX=build/clock/swarmbox"
	lab_end
fi
lab_begin 3
# shellcheck source=tests/lab/team.sh
. "$(dirname "$0")/../team.sh"
cd "$LAB_TMP" || exit 1

DAY_S=86400
# with_clock I CMD...: runs CMD so that a daemon that it starts uses host I's own clock.
with_clock() { CLOCK_STEP=$LAB_TMP/clock$1 "${@:2}"; }
# at_ports TOKEN PATH: the status at each manager's port.
at_ports() {
	local i
	for i in 1 2 3; do site=https://$("$LAB" ip "$i"):2378 status program "$1" "$2" -k && echo; done | xargs
}
# hours_left NAME: prints the hours until the expiry that the list shows, rounded.
hours_left() {
	local ends
	ends=$(sb 2 web ls --format '{{.Name}} {{.Expires}}' | sed -n "s/^$1 //p")
	[ -z "$ends" ] || echo $((($(date -d "$ends" +%s) - $(date +%s) + 1800) / 3600))
}
deploy_token() { sb 1 web token --stack shop --expires "$@"; }

for i in 1 2 3; do clock_set $i 0; done
check "init" with_clock 1 sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do
	check "manager $i" with_clock $i join $i --token "$(token 1 manager)" "$(address 1)"
done
check "the page" open_page
echo 'services: {web: {image: lab/box, deploy: {replicas: 0}}}' >shop.yml
check "a stack" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
earlier=$(deploy_token 30d earlier)
check "health is silent about the time" not has "ahead" sb 1 health

echo "-- the leader's clock is ahead"
clock_set 1 $((40 * DAY_S))
during=$(sb 1 web token --expires 2h during)
link=$(sb 1 web --name ann)
check "a login" eventually 10 is 200 log_in ann "$link"
check "the other managers tell of it" eventually 15 has "h2.*time is ahead" sb 1 health

echo "-- it is right again"
clock_set 1 0
check "a token of before is listed with its date" eventually 10 is 720 hours_left earlier
check "  and works" is "200 200 200" at_ports "$earlier" /swarm/stacks/shop/history
check "a token of the jump has its lifetime left" is 2 hours_left during
check "  and works" eventually 10 is "200 200 200" at_ports "$during" /metrics
check "so has the login" is 12 hours_left ann
check "  and works" is 200 status browser ann /swarm/view
check "a new deploy token" deploy_token 30d later
check "  has its lifetime" is 720 hours_left later
brief=$(sb 1 web token --expires 3s brief)
check "a token for seconds ends" eventually 5 is "" hours_left brief
check "  at each port" eventually 2 is "401 401 401" at_ports "$brief" /metrics
check "health has a notice" eventually 15 has "notice.*h1.*time is ahead of its clock by 5 weeks" sb 1 health
check "  and so has doctor" has "time is ahead of its clock" sb 1 doctor

echo "-- three hours pass"
for i in 1 2 3; do clock_set $i $((3 * 3600)); done
check "the token of the jump has ended" eventually 10 is "401 401 401" at_ports "$during" /metrics
check "  and is not listed" is "" hours_left during
lab_end
