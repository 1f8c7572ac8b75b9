#!/bin/bash
# Repairs, calls and clones beside the release 0.3, and after the upgrade from it.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/moving.sh
. "$(dirname "$0")/../moving.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/47c62312/build/swarmbox")
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" 47c62312 || lab_end
lab_begin 3
old() { SWARMBOX=$OLD "$@"; }

check "a swarm of 0.3" old sb 1 init --advertise-addr eth0
worker=$(token 1 worker)
check "a new worker" sb 2 join --token "$worker" "$(address 1)"
nodes=$(sb 1 node ls -q)
check "the old leader refuses a repair" fails "before version 0.4" sb 2 join --token "$worker" "$(address 1)"
check "  and adds no node" is "$nodes" sb 1 node ls -q
check "a worker with a named address" sb 3 join --advertise-addr "$(at 13)" --token "$worker" "$(address 1)"
sb_kill 3
check "  loses it" move 3 113
x 3 setsid -f "$SWARMBOX" manager >"$LAB_TMP/log" 2>&1
check "  and waits" eventually 15 has 'waiting for it' cat "$LAB_TMP/log"
check "  unserved" always 3 is "$(at 13)" sb 1 node inspect -f '{{.Status.Addr}}' h3
check "  until it is back" move 3 13
check "  and works" eventually 15 not has "no manager has answered" sb 3 info
check "  it leaves" eval 'sb 3 leave && sb 1 node rm --force h3'
sb_kill 3
sb_kill 1
sb_kill 2
check "the manager is upgraded" start 1
check "the worker goes back to 0.3" old start 2
check "a service there" sb 1 service create -q --name db --constraint node.role==worker lab/box
container=$(d 2 ps -q)
check "it is cloned" eval 'copy_node 2 3 && old start 3'
check "  the clone is named" eventually 10 has "at $(at 13) is a clone of node h2" sb 1 health
check "  and runs nothing" always 2 is 0 running 3
sb_kill 3
sb_kill 2
check "the worker is upgraded" start 2
check "the manager moves" move 1 101
check "  and misses the worker" eventually 20 has "h2 is down: it knows only former" sb 1 health
check "  which opens no port" not has ':2377 ' x 2 ss -tln
check "join repairs it" sb 2 join --token "$worker" "$(at 101)"
check "  with its container" always 2 is "$container" d 2 ps -q
lab_end
