#!/bin/bash
# Five hosts serve HTTP requests through updates, a drain, and the loss of an engine, a cable and the
# power. Planned changes fail no request. After a loss, requests may fail only in the first two
# seconds, and the replacement runs within 7 s.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
lab_begin 5
ENTRY=5         # the clients connect to this host
ASK=2           # the test asks this manager

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
hosts() { sb $ASK service ps -f desired-state=running web | awk '$6 == "Running" {print $4}' | sort | xargs; }
even() { eventually 60 is "h1 h2 h3 h4 h5" hosts; }
without() { [[ $(hosts) =~ ^(h[^$1]\ ?){5}$ ]]; }
state() { sb $ASK node inspect -f '{{.Status.State}}' "h$1"; }

# under_load NAME CMD...: sets requests, failures, and failed_ms: when the last failure began.
under_load() {
	rm -f "$LAB_TMP"/{stop,begun}
	x 0 python3 "$here/../traffic.py" ask "$LAB_TMP" 1 100 "$("$LAB" ip $ENTRY)" 8080 >"$LAB_TMP/result" &
	local client=$!
	eventually 5 test -e "$LAB_TMP/begun"
	check "$@"
	touch "$LAB_TMP/stop"
	wait $client
	read -r requests failures _ failed_ms _ < <(tail -n 1 "$LAB_TMP/result")
}
failed_before() { cat "$LAB_TMP/result" && [ "$requests" -gt 0 ] && [ "$failed_ms" -le "$1" ]; }
planned() {
	under_load "$@"
	check "  $failures of $requests requests failed" failed_before 0
}

# lose HOW I: by that command of the lab.
lose() {
	lost_ms=$(now_ms)
	"$LAB" "$1" "$2" && eventually 30 is down state "$2" || return 1
	down_ms=$(($(now_ms) - lost_ms))
	eventually 30 without "$2" && replaced_ms=$(($(now_ms) - lost_ms))
}
unplanned() {
	down_ms=99999 replaced_ms=99999
	under_load "$1" lose "$2" "$3"
	check "  $failures of $requests requests failed, none since it is down" failed_before $((lost_ms + down_ms))
	goal "  ms until it is down" $down_ms 5000
	goal "  ms until its task is replaced" $replaced_ms 7000
	goal "  ms until the last failed request began" $((failed_ms > lost_ms ? failed_ms - lost_ms : 0)) 2000
}

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "manager $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
for i in 4 5; do check "worker $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "five servers" sb 1 service create --name web --replicas 5 --publish 8080:80 --rebalance 60 \
	--update-order start-first --update-failure-action rollback --update-monitor 1s \
	--health-cmd 'nc 127.0.0.1 80 </dev/null' --health-interval 1s \
	lab/box sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
check "one on each host" even

update() { sb 1 service update --force web && even; }
activate() { sb 1 node update --availability active h4 && even; }
crash_engine() { "$LAB" kill 4 && sleep 8 && "$LAB" start 4 && eventually 30 is ready state 4 && even; }
reconnect() { "$LAB" heal "$1" && even; }
reboot() { "$LAB" boot "$1" && start "$1" && even; }
# Of two probes in a row, at most one is lost.
lose_probes() {
	x 4 iptables -t raw -A PREROUTING -p tcp --sport 2377 -m statistic --mode nth --every 5 --packet 0 -j DROP &&
		sleep 8 && x 4 iptables -t raw -F PREROUTING && sb 4 logs >"$LAB_TMP/log" &&
		not grep "connection ended" "$LAB_TMP/log"
}
check "single lost packets end no session" lose_probes
planned "a rolling update" update
planned "a broken image is rolled back" has "was rolled back" sb 1 service update --image lab/none web
planned "a version that never gets healthy, too" \
	has "was rolled back" sb 1 service update --args "sleep 1000" web
planned "a drain" sb 1 node update --availability drain --wait h4
planned "the node gets its task back" activate
planned "an engine crashes, and starts again" crash_engine
unplanned "a worker is cut off" cut 4
planned "it returns" reconnect 4
unplanned "a worker loses power" crash 4
planned "it boots" reboot 4
leader=$(sb 1 node ls | sed -n 's/.* h\([0-9]\) .*Leader.*/\1/p')
ASK=$((leader % 3 + 1))
unplanned "the leader loses power" crash "$leader"
lab_end
