#!/bin/bash
# `health` says "All is well" only with evidence about the web hook, containers, schedules and
# rollouts, and about the nodes after a power cut.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
discord=http://127.0.0.1:8099/api/webhooks/1/sesame
health() { eventually "$1" has "$2" sb 1 health; }
chats() {
	x 1 python3 "$LAB_TREE/tests/lab/web/chats.py" 8099 >"$LAB_TMP/chats" 2>&1 &
	disown
}
create() { sb 1 service create --constraint node.hostname==h1 --stop-grace-period 1s -l swarmbox.alert-after=5s "$@"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
chats
check "a trial needs a hook" fails "swarm update --notify URL" sb 1 health --test-alert
check "  and a manager" fails "only managers" sb 2 health --test-alert
check "a hook that refuses the body" sb 1 swarm update --notify $discord --notify-format json
check "  is named before any alert" health 20 '^warning +node h1: its alerts do not arrive: .*400.*empty message'
check "a scheduled job that hangs" create -d --name nightly --schedule '* * * * *' lab/box sleep 999
check "the trial fails" fails 'status 400.*empty message' sb 1 health --test-alert
check "  and the log lacks the URL" not has sesame sb 1 logs
check "the right format" sb 1 swarm update --notify-format auto
check "  passes the trial" has accepted sb 1 health --test-alert
check "  and ends the problem" eventually 10 not has 'its alerts' eval 'sb 1 health || :'

check "a service with a check" create -q --name web --health-cmd true --health-interval 1s --update-order start-first lab/box
container=$(d 1 ps -qf name=web.1)
check "its container is paused" d 1 pause "$container"
check "  health names it" health 5 '^warning +web.1 on h1 is paused'
check "  and so does the chat" eventually 15 grep -q '^discord: warning: web.1 on h1 is paused' "$LAB_TMP/chats"
check "it goes on" d 1 unpause "$container"
check "  which ends the alert" eventually 15 grep -q '^discord: resolved: web.1 on h1' "$LAB_TMP/chats"
check "  in the same container" is "$container" d 1 ps -qf name=web.1
check "a new task stays starting" sb 1 service update -d --health-cmd false --health-start-period 1h web
check "  health names the roll-out" health 10 '^warning +the rollout of service web does not advance'
check "  and the job's missed run" health 130 '^warning +job nightly has missed its run .* is still in progress'
check "both are removed" sb 1 service rm web nightly

cat >"$LAB_TMP/shop.yml" <<'END'
services:
  db:
    image: lab/box
    healthcheck: {test: "true", interval: 1s}
    deploy: {placement: {constraints: [node.hostname==h2]}}
  app:
    image: lab/box
    depends_on: {db: {condition: service_healthy}}
    deploy: {replicas: 3}
END
check "a stack with a dependency" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
check "  is well" health 30 '^All is well'
"$LAB" crash 1
"$LAB" crash 2
"$LAB" boot 1
chats
check "after a power cut only the manager returns" start 1
check "  health names the other node at once" has 'node h2 is (not connected|down)' sb 1 health
check "  and what the dependent waits for" health 30 'shop_app runs 0 of 3 replicas: service shop_db is not healthy'
check "  which does not start" always 8 is 0 running 1
"$LAB" boot 2
check "the other node returns" start 2
check "  and all is well" health 30 '^All is well'
lab_end
