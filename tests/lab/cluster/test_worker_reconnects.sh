#!/bin/bash
# A worker finds its manager again: at a new address, and after its certificate has expired. Its
# clone is refused. Its own `health` and `info` say what is wrong.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/moving.sh
. "$(dirname "$0")/../moving.sh"
lab_begin 3
kept() { is "$id" node_id 2 && is "$container" d 2 ps -q && is monday d 2 exec "$container" cat /data/day; }
listens() { has ':2377 ' x 2 ss -tln; }

check "init" sb 1 init --advertise-addr eth0
worker=$(token 1 worker)
check "a worker joins" sb 2 join --token "$worker" "$(address 1)"
check "a database there" sb 1 service create -q --name db --constraint node.hostname==h2 \
	--mount source=db,target=/data -p 8080:80 lab/box
id=$(node_id 2) container=$(d 2 ps -q)
d 2 exec "$container" sh -c 'echo monday >/data/day'
check "health works on the worker" eventually 10 is "All is well: this worker, with 1 task." sb 2 health
check "which has no open port" not listens
check "Docker's join is refused while the node works" has "already part of a swarm" \
	api 2 swarm join --token "$worker" "$(address 1)"

check "the manager gets a new address" move 1 101
check "the worker follows" eventually 15 has "$(at 101)" sb 2 info
check "  closes its port" not listens
check "  and keeps all" kept
check "  and the manager's port reaches it" eventually 15 x 0 curl -sf -m 2 "http://$(at 101):8080/cgi-bin/who"
check "the worker gets a new address" move 2 102
check "  and is no clone" eventually 15 is "$(at 102)" sb 1 node inspect -f '{{.Status.Addr}}' h2
check "  and the port reaches it there" eventually 15 x 0 curl -sf -m 2 "http://$(at 101):8080/cgi-bin/who"

check "a copy of its folder" copy_node 2 3
check "  and of its container" d 3 run -d --stop-timeout 0 \
	--label-file <(d 2 inspect -f '{{range $k, $v := .Config.Labels}}{{$k}}={{println $v}}{{end}}' "$container") lab/box
check "the clone is refused" fails "is a clone" start 3
check "  and named" eventually 10 has "host h3 at $(at 13) is a clone of node h2 at $(at 102)" sb 1 health
check "  also by itself" has "^critical .*is a clone" sb 3 health
check "  and stops its container" eventually 15 is 0 running 3
check "  join does not let it in" fails "is a clone" sb 3 join --token "$worker" "$(at 101)"
check "  it leaves" sb 3 leave
check "  and all is well" eventually 20 has "All is well" sb 1 health
check "  the original has kept all" kept

check "a swarm without calls" sb 1 swarm update --follow-manager=false --cert-expiry 1m
check "  as the worker knows" eventually 5 not x 2 grep -q Follows /var/lib/swarmbox/node.json
check "the manager moves again" move 1 111
check "info says since when" eventually 10 has "no manager has answered since 20.*$(at 101)" sb 2 info
check "the manager names the cause" eventually 20 has "h2 is down: it knows only former.*join-token" sb 1 health
check "the worker warns" exits 1 sb 2 health
check "  and opens no port" not listens
check "another swarm" sb 3 init --advertise-addr eth0
check "  cannot take it" fails "already part of a swarm" sb 2 join --token "$(token 3 worker)" "$(address 3)"
new=$(token 1 worker --rotate)
check "an old token is refused" fails "valid join token" sb 2 join --token "$worker" "$(at 111)"
check "join repairs it" has "is back in its swarm" sb 2 join --token "$new" "$(at 111)"
check "  in place" kept

sb_kill 2
check "long-lived certificates again" sb 1 swarm update --cert-expiry 2160h
check "its certificate expires" eventually 70 has "h2 is down: its certificate expired at" sb 1 health
check "it says so" fails "has expired.*join-token" start 2
check "  as critical" exits 2 sb 2 health
sb_kill 2
check "join starts and repairs it" has "is back in its swarm" sb 2 join --token "$new" "$(at 111)"
check "  all is well" eventually 20 has "All is well: 2 nodes" sb 1 health
check "  in place" kept

check "it is removed" sb 1 node rm --force h2
check "  and stays out" fails "was removed" sb 2 join --token "$new" "$(at 111)"
check "  without a new node" is "$(node_id 1)" sb 1 node ls -q
lab_end
