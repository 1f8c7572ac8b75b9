#!/bin/bash
# Managers that are cloned, all get new addresses, or are restored from a backup.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/moving.sh
. "$(dirname "$0")/../moving.sh"
lab_begin 3
nodes() { sb "$1" node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}' | xargs; }

check "init" sb 1 init --advertise-addr eth0
manager=$(token 1 manager) worker=$(token 1 worker)
check "a service" sb 1 service create -q --name web --mode global lab/box
check "a copy of the only manager" copy_node 1 3
check "  is refused" fails "is a clone" start 3
check "  and named" eventually 10 has "host h3 at $(at 13) is a clone of node h1" sb 1 health
check "  join does not make it a second leader" fails "is a clone of a manager" \
	sb 3 join --advertise-addr eth0 --token "$manager" "$(address 1)"
check "  it runs nothing" is 0 running 3
check "  it leaves" sb 3 leave
check "  and joins as a new node" sb 3 join --listen-addr "$(at 13)" --token "$worker" "$(address 1)"
check "a second manager" sb 2 join --advertise-addr eth0 --token "$manager" "$(address 1)"
second=$(node_id 2)

sb_kill 1
sb_kill 2
check "both managers get new addresses" eval 'move 1 101 && move 2 102'
start 1 >/dev/null 2>&1 &
check "the token needs no leader" eventually 10 has "$manager" token 1 manager
check "join brings them together" sb 2 join --token "$manager" "$(at 101)"
check "  with the worker" eventually 30 has "$(at 102)" sb 3 info
check "  and the first one is ready" wait $!
check "a worker's token does not repair a manager" fails "is a manager" sb 2 join --token "$worker" "$(at 101)"

check "the first continues alone" sb 1 init --force-new-cluster
check "the second joins again" sb 2 join --token "$manager" "$(at 101)"
check "  as the same node" is "$second" node_id 2
check "  and votes" eventually 30 is "h1 Ready Leader h2 Ready Reachable h3 Ready" nodes 1

container=$(d 3 ps -q)
check "a copy of the first manager's folder" x 1 cp -a /var/lib/swarmbox /run/saved
check "it is demoted" sb 1 node demote h1
check "  and the worker forgets it" eventually 20 not has "$(at 101)" sb 3 info
sb_kill 1
sb_kill 2
check "the copy is restored" x 1 sh -c 'rm -r /var/lib/swarmbox/* && cp -a /run/saved/. /var/lib/swarmbox'
check "  as the only manager" sb 1 init --force-new-cluster
check "the worker follows" eventually 20 has "$(at 101)" sb 3 info
check "  with its container" is "$container" d 3 ps -q

check "a swarm without calls" sb 1 swarm update --follow-manager=false
check "  as the worker knows" eventually 5 not x 3 grep -q Follows /var/lib/swarmbox/node.json
check "the manager moves again" move 1 111
check "  and leads there" eventually 20 has "$(at 111)" sb 1 node inspect -f '{{.ManagerStatus.Addr}}' self
check "  without the worker" eventually 10 has "no manager has answered" sb 3 info
check "Docker's join repairs it" api 3 swarm join --token "$worker" "$(at 111):2377"
check "  it is back" eventually 20 has "$(at 111)" sb 3 info
check "  and listens at no further address" not x 3 grep -F 0.0.0.0 /var/lib/swarmbox/node.json
check "until the user says so" sb 3 join --listen-addr 0.0.0.0:2377 --token "$worker" "$(at 111)"
check "  as it has noted" x 3 grep -F 0.0.0.0:2377 /var/lib/swarmbox/node.json

check "the worker names its address" sb 3 join --advertise-addr "$(at 13)" --token "$worker" "$(at 111)"
check "  and loses it" move 3 113
check "  health advises a repair" eventually 20 has "lacks its address.*join --advertise-addr" sb 3 health
check "  which works" sb 3 join --advertise-addr eth0 --token "$worker" "$(at 111)"
check "  at the new address" eventually 10 is "$(at 113)" sb 1 node inspect -f '{{.Status.Addr}}' h3
check "  with its container" is "$container" d 3 ps -q
lab_end
