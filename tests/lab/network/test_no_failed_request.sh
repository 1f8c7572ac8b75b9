#!/bin/bash
# No request fails where a healthy task exists: clients in a container (by name, virtual IP and task
# address) and outside (by a published port) connect all the time, through a node without a task, while
# tasks, nodes and programs come and go. Most phases have 10,000 requests of each kind; SHORT=1: fewer.
# When tasks end without a warning, only connections that a task had accepted, or to its own address, fail.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
lab_begin 3
for i in 1 2 3; do x $i iptables -P FORWARD DROP; done
COUNT=1 RATE=150
[ -n "${SHORT:-}" ] || COUNT=10000 RATE=400

server() {
	traffic_server --name web --replicas 3 --constraint node.hostname!=h1 --network shop \
		--publish 8080:80
}
running_tasks() { sb 1 service ls --filter name=web | grep -oE '[0-9]+/[0-9]+'; }
whole() { eventually 30 is "$1/$1" running_tasks; }

# ---- the clients ----

# outside, inside: the clients of each kind, until $LAB_TMP/KIND/stop exists.
outside() { x 0 python3 "$here/../traffic.py" ask "$LAB_TMP/outside" $COUNT $RATE "$("$LAB" ip 1)" 8080; }
inside() {
	local id pid
	id=$(d 1 ps -q --filter label=com.docker.swarm.service.name=client)
	pid=$(d 1 inspect -f '{{.State.Pid}}' "$id")
	x 1 nsenter -t "$pid" -n python3 "$here/../traffic.py" ask "$LAB_TMP/inside" $COUNT $RATE web 80 \
		"$(d 1 exec "$id" sed -n 's/^nameserver //p' /etc/resolv.conf)"
}

# under_traffic KINDS NAME CMD...: CMD, again and again until each client has made COUNT requests.
# Sets `over`: when CMD first returned, in ms.
under_traffic() {
	local kind kinds=$1 name=$2 clients=()
	shift 2
	for kind in $kinds; do
		rm -rf "${LAB_TMP:?}/$kind"
		mkdir "$LAB_TMP/$kind"
		$kind >"$LAB_TMP/$kind/result" 2>&1 &
		clients+=($!)
	done
	for kind in $kinds; do eventually 5 test -e "$LAB_TMP/$kind/begun"; done
	check "$name" "$@"
	over=$((${EPOCHREALTIME/[.,]/} / 1000))
	while [ "$(cd "$LAB_TMP" && ls -d {inside,outside}/enough 2>/dev/null | wc -l)" -lt ${#clients[@]} ]; do
		"$@" >/dev/null
	done
	sleep 1
	for kind in $kinds; do touch "$LAB_TMP/$kind/stop"; done
	wait "${clients[@]}"
}

# result KIND FIELD
result() { tail -n 1 "$LAB_TMP/$1/result" | cut -d ' ' -f "$2"; }
none_failed() { cat "$LAB_TMP/$1/result"; [ "$(result "$1" 2)" = 0 ] && [ "$(result "$1" 1)" -gt 0 ]; }
# phase KINDS NAME CMD...: the same, and no request fails.
phase() {
	local kind
	under_traffic "$@"
	for kind in $1; do
		check "  $kind: $(result $kind 2) of $(result $kind 1) requests failed, the longest took $(
			result $kind 3) ms" none_failed $kind
	done
}

# ---- the swarm ----

check "init" sb 1 init --advertise-addr "$(address 1)"
worker=$(token 1 worker)
check "a worker joins" join 2 --token "$worker" "$(address 1)"
check "and another" join 3 --token "$worker" "$(address 1)"
check "a network" sb 1 network create -d overlay shop
check "a client" sb 1 service create --name client --network shop --constraint node.hostname==h1 lab/box
check "three servers on the other hosts" server
check "all are healthy" whole 3

scale() { sb 1 service scale --detach web=5 && whole 5 && sb 1 service scale --detach web=3 && whole 3; }
drain() {
	sb 1 node update --availability drain h3 && eventually 30 is 0 running 3 && whole 3 &&
		sb 1 node update --availability active h3
}
# dns ends three times: after the second time it waits before it starts again. In the end it runs for
# longer than a resolver's pause; else two rounds would be one outage, longer than its patience.
programs() {
	sb_signal 1 KILL " lb " && for _ in 1 2 3; do sb_signal 1 KILL " dns "; sleep 0.4; done &&
		sb_signal 2 KILL "$DAEMON" && sb_signal 1 KILL "$DAEMON" && sleep 1 && start 1 && start 2 &&
		sleep 1.5
}
engine() { "$LAB" stop "$1" && "$LAB" start "$1" && whole 3; }
# A first process ignores these signals. haproxy's image stops with USR1.
deaf() {
	sb 1 service create --name "$1" --mode global --network shop --constraint node.hostname!=h1 \
		--stop-signal SIGUSR1 --stop-grace-period "$2" --health-cmd 'test ! -e /sick' \
		--health-interval 1s --health-retries 1 lab/box sleep 1000
}
names() { d 1 exec "$(d 1 ps -q)" nslookup -type=a "tasks.$1" | grep -c '^Address: 10'; }
signal_task() { d "$1" kill -s "$3" "$(d "$1" ps -q -f "name=$2")" >/dev/null; }
for name in deaf sick; do check "two tasks that ignore signals" deaf $name 1h; done
check "and two with a short grace period" deaf brief 2s
for name in deaf sick brief; do check "both have names" eventually 3 is 2 names $name; done
signal_task 3 deaf HUP && signal_task 2 deaf USR1
check "the task with its stop signal leaves the names" eventually 3 is 1 names deaf
signal_task 3 deaf TERM
check "if all tasks get a signal, they stay" eventually 1 is 2 names deaf
# The client's own loop does not miss a short absence.
d 1 exec "$(d 1 ps -q)" sh -c 'until [ -e /stop ]; do
	nslookup -type=a tasks.brief | grep -c "^Address: 10"; sleep 0.1; done' >"$LAB_TMP/names" &
eventually 3 grep -q 2 "$LAB_TMP/names" && signal_task 2 brief USR1
check "a task that keeps running returns to the names" eventually 10 is $'2\n1\n2' uniq "$LAB_TMP/names"
d 1 exec "$(d 1 ps -q)" touch /stop
d 2 exec "$(d 2 ps -q -f name=sick)" touch /sick
leaves_first() { eventually 10 is 1 names sick && d 2 ps | grep unhealthy; }
check "an unhealthy task leaves before it ends" leaves_first
check "they are removed" sb 1 service rm deaf sick brief
for i in 2 3; do d $i ps -q -f name=deaf -f name=sick | xargs -r "$LAB" d $i kill >/dev/null; done
phase "inside outside" "the service is scaled up and down" scale
phase "inside outside" "a node is drained" drain
phase "inside outside" "all servers are replaced" sb 1 service update --force web
phase "inside outside" "lb, dns and two daemons are killed" programs
COUNT=1
# The engine ends its containers without a warning. Each of a client's 8 threads may be in a request.
only_its_own() {
	cat "$LAB_TMP/$1/result"
	[ "$(result "$1" 1)" -gt 0 ] && [ "$(result "$1" 5)" -le 8 ] && [ "$(result "$1" 6)" = 0 ] &&
		[ "$(result "$1" 4)" -le "$over" ]
}
stopped_engine() { stopped=$((${EPOCHREALTIME/[.,]/} / 1000)); engine 2; }
under_traffic "inside outside" "an engine with servers restarts" stopped_engine
for kind in inside outside; do
	late=$(($(result $kind 4) - stopped))
	check "  $kind: $(result $kind 2) of $(result $kind 1) requests failed, $(result $kind 5) of them balanced" \
		only_its_own $kind
	goal "  ms until the last of them began" $((late < 0 ? 0 : late)) 2000
done
phase outside "the engine restarts through whose node the clients connect" engine 1

# If h2's engine has needed over 10 s to restart, all servers have moved to h3.
check "the servers spread" sb 1 service rebalance web
for i in 2 3; do check "  h$i has one" has healthy d $i ps -f name=web -f health=healthy; done

# The nodes notice after 1 to 1.5 s that another one is silent.
lose() { lost=${EPOCHREALTIME/[.,]/}; "$LAB" crash 3 && eventually 10 has "h3 .*Down" sb 1 node ls; }
under_traffic outside "a host loses power" lose
late=$(($(result outside 4) - lost / 1000))
check "  $(result outside 2) of $(result outside 1) requests failed, none since it is down" \
	[ "$(result outside 4)" -le "$over" ]
goal "  ms until the last of them began" $((late < 0 ? 0 : late)) 1600
lab_end
