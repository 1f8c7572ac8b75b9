#!/bin/bash
# A node's log, whose level can change while it runs; and a recording that replays with the same
# effects and contains no secrets.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"

lab_begin 1
RECORDING=/var/lib/recording
holds() { x 1 grep -q -e "$1" "$RECORDING"; }

check "a swarm of one" sb 1 init
check "info tells where the log is" has 'swarmbox.log .*level info' sb 1 info
check "the level is shown" is info sb 1 log-level
check "it is changed while the node runs" is debug sb 1 log-level debug
check "a service" sb 1 service create --name web --env PASSWORD=hunter2 --replicas 1 --detach lab/box
check "the log tells why a task is where it is" eventually 5 has 'debug placement: task' sb 1 logs
check "and what the engine was asked" eventually 1 has 'debug engine call .*POST' sb 1 logs
check "it is as before" is info sb 1 log-level info
check "another word is refused" fails "must be error, warn, info or debug" sb 1 log-level loud

node_stop() { x 1 sh -c 'kill $(cat /var/lib/swarmbox/lock)'; }
check "the node stops" node_stop
check "it records" eventually 10 sb 1 manager --foreground=false --record "$RECORDING"
check "a change" sb 1 service update --env-add TOKEN=geheim99 --detach web
token=$(sb 1 swarm join-token -q worker)
check "the change is in it" eventually 1 holds TOKEN=
check "its value is not" not holds geheim99
check "nor one of before" not holds hunter2
check "nor the join token" not holds "${token##*-}"
x 1 cat "$RECORDING" >"$LAB_TMP/recording"
check "a replay gives the same effects" "${BUILD:-$LAB_TREE/build}/sim" --replay "$LAB_TMP/recording"
lab_end
