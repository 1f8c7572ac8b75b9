#!/bin/bash
# Each request costs a service real CPU time: it grows to its target, and shrinks again. Writes a chart
# of load, answers and replicas to $BUILD/scale.svg. It takes twelve minutes.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
lab_begin 1
samples="$LAB_TMP/samples"

replicas() { sb 1 service inspect -f '{{.Spec.Mode.Replicated.Replicas}}' "${1:-web}"; }
load() { x 1 python3 "$here/scale.py" ask "$1" "$2" "$SWARMBOX" >>"$samples"; }
all_answered() { tail -n 4 "$samples" | awk '{print; a += $1; b += $2} END {exit b < 0.95 * a}'; }
draw() { python3 "$here/scale.py" draw <"$samples" >"${BUILD:-build}/scale.svg"; }

check "init" sb 1 init
check "a service that scales" sb 1 service create --quiet --name web --limit-cpu 0.1 \
	--autoscale 1-10:cpu=50 --publish 8080:80 \
	--mount type=bind,source=/usr,target=/usr,readonly \
	--mount type=bind,source=/lib,target=/lib,readonly \
	--mount type=bind,source=/lib64,target=/lib64,readonly \
	--mount "type=bind,source=$here/scale.py,target=/scale.py,readonly" \
	lab/box /usr/bin/python3 /scale.py serve
check "it answers" eventually 30 x 1 curl -sf -m 2 127.0.0.1:8080
load 45 2
check "2 requests a second need one task" is 1 replicas
# A request takes 10 ms, and each task should work for 50 ms a second.
load 240 22
check "22 need five" is 5 replicas
check "which answer them" all_answered
load 360 2
check "it shrinks when the load has ended" is 1 replicas
check "the chart is drawn" draw

check "a service that scales by requests" sb 1 service create --quiet --name shop \
	--autoscale 1-10:requests=4 --label swarmbox.http.listen=:8081 --label swarmbox.http.port=80 lab/box
x 1 curl -s --rate 10/s 'http://127.0.0.1:8081/[1-600]' >/dev/null
check "10 requests a second need three tasks" is 3 replicas shop
lab_end
