#!/bin/bash
# Thirty hosts converge on a roll-out, while every third one loses its link again and again.
# FLAP_SEED chooses the times.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
HOSTS=30 REPLICAS=12
flappers=()

create() { sb 1 service create -q --container-label release=1 --name "$@" lab/box; }
roll_out() { sb 1 service update -d --container-label-add release=2 --update-parallelism "$2" "$1"; }
replicas() { sb 1 service ls --format '{{.Name}} {{.Replicas}}' | sort | xargs; }
updates() { sb 1 service inspect --format '{{.UpdateStatus.State}}' all web | xargs; }
join_all() {
	local i secret
	secret=$(token 1 worker) || return
	for i in $(seq 2 "$HOSTS"); do join "$i" --token "$secret" "$(address 1)" || return; done
}
# containers: what the engines themselves run, counted by service and release.
containers() {
	local i
	for i in $(seq "$HOSTS"); do
		d "$i" ps --format '{{.Label "com.docker.swarm.service.name"}}:{{.Label "release"}}'
	done | sort | uniq -c | xargs
}
all_answer() {
	local i
	for i in $(seq "$HOSTS"); do x 0 curl -sSf -m 5 "http://$("$LAB" ip "$i"):8080/cgi-bin/who" || return; done
}
# flap I: repeatedly cuts host I off for 2 to 12 s, so that the manager notices only some outages,
# and reconnects it for 10 to 25 s.
flap() {
	RANDOM=$((${FLAP_SEED:-1} * 100 + $1))
	while [ -e "$LAB_TMP/flapping" ]; do
		"$LAB" cut "$1"
		sleep $((2 + RANDOM % 11))
		"$LAB" heal "$1"
		echo "$1" >>"$LAB_TMP/outages"
		sleep $((10 + RANDOM % 16))
	done
}

lab_begin $HOSTS
check "init" sb 1 init --advertise-addr "$(address 1)"
check "29 workers join" join_all || lab_end
check "a global service" create all --mode global
check "a replicated one with a port" create web --replicas $REPLICAS -p 8080:80
check "the engines run the first release" eventually 10 is "$HOSTS all:1 $REPLICAS web:1" containers

: >"$LAB_TMP/flapping"
for i in $(seq 3 3 "$HOSTS"); do
	flap "$i" &
	flappers+=($!)
done
from=$SECONDS
check "the global service's roll-out begins" roll_out all 3
check "and the replicated one's" roll_out web 2
check "nodes go down" eventually 10 has Down sb 1 node ls
check "both complete while the links flap" eventually 120 is "completed completed" updates
goal "s until then" $((SECONDS - from)) 120
rm "$LAB_TMP/flapping"
wait "${flappers[@]}"

check "after $(wc -l <"$LAB_TMP/outages") outages, all services are whole" \
	eventually 30 is "all $HOSTS/$HOSTS web $REPLICAS/$REPLICAS" replicas
check "the engines run the second release, and nothing else" \
	eventually 30 is "$HOSTS all:2 $REPLICAS web:2" containers
check "the port answers at every host" eventually 10 all_answer
check "all is well" eventually 60 has "All is well" sb 1 health
lab_end
