#!/bin/bash
# A worker loses its link for 8 s and for a minute. Containers that can run nowhere else stay.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"

create() { sb 1 service create -q --stop-grace-period 1s --name "$@" lab/box sleep 9999; }
on() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2" | wc -l; }
replicas() { sb 1 service ls --format '{{.Name}} {{.Replicas}}' | sort | xargs; }
# kept: prints the id, state and start time of each container on host 2 of the services that cannot
# move.
kept() {
	local id
	for id in $(d 2 ps -aq --filter label=kept | sort); do
		d 2 inspect -f '{{.Id}} {{.State.Status}} {{.State.StartedAt}}' "$id"
	done
}

lab_begin 2
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "the manager is paused" sb 1 node update --availability pause h1
check "a service with a volume" create db --container-label kept=1 --restart-condition none \
	--mount source=data,target=/data
check "one with a constraint" create named --container-label kept=1 --constraint node.hostname==h2
check "a stateless one" create free --restart-condition none
check "the manager is active" sb 1 node update --availability active h1
check "a global one" create all --container-label kept=1 --mode global
check "all run on the worker" is 4 running 2
before=$(kept)

for seconds in 8 60; do
	check "the link is lost for $seconds s" "$LAB" cut 2
	from=${EPOCHREALTIME/[.,]/} end=$((SECONDS + seconds))
	check "the node is down" eventually 5 has Down sb 1 node ls
	goal "ms until then" $(((${EPOCHREALTIME/[.,]/} - from) / 1000)) 5000
	check "the stateless task runs on the manager" eventually 2 is 1 on 1 free
	sleep $((end > SECONDS ? end - SECONDS : 0))
	check "the link returns" "$LAB" heal 2
	check "all services are whole" eventually 30 is "all 2/2 db 1/1 free 1/1 named 1/1" replicas
	check "the replaced task has stopped" eventually 10 is 0 on 2 free
	check "the other containers are the same" is "$before" kept
done
lab_end
