#!/bin/bash
# Floods by unknown clients and by workers: other clients can write, the leader stays, and published
# ports answer.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
ATTACK=${BUILD:-$LAB_TREE/build}/attack
LOG=/run/swarmbox/swarmbox.log

name() { sb "$1" info --format json | grep -oP '"NodeID": ?"\K[^"]*' | head -1; }
log_lines() { x 1 sh -c "wc -l <$LOG"; }
daemon_kb() {
	x 1 awk '/^VmRSS/ {print $2}' "/proc/$(x 1 pgrep -of '^[^ ]*swarmbox (init|manager)')/status"
}

[ -x "$ATTACK" ] || make -s -C "$LAB_TREE" BUILD="$(dirname "$ATTACK")" "$ATTACK" >&2 || exit 1
lab_begin 3
check "init" sb 1 init --advertise-addr "$(address 1)"
sb 1 swarm ca >"$LAB_TMP/root"
worker=$(token 1 worker)
check "a worker joins" join 2 --token "$worker" "$(address 1)"
check "a manager joins" join 3 --token "$(token 1 manager)" "$(address 1)"
check "all are ready" eventually 10 is 3 sh -c "'$LAB' x 1 '$SWARMBOX' node ls | grep -c Ready"
x 2 sh -c "mkdir '$LAB_TMP/id2' && cp -p /var/lib/swarmbox/* '$LAB_TMP/id2' 2>/dev/null; rm '$LAB_TMP/id2/lock'"

writes() { x 1 python3 "$here/writes.py" "$1"; }
# Counts the changes of the leader.
leaderships() { local i; for i in 1 3; do x $i cat $LOG; done | grep -c "leading the swarm in term"; }
port_answers() { x 1 curl -s -m $((1 + PATIENCE_S)) -o /dev/null http://127.0.0.1:8081; }
# flooded NAME ATTACK...: while the attack goes on, writes should take at most twice as long as
# before it, and nothing else suffers. The attacker yields the processors, as if it had its own.
flooded() {
	local name=$1 usual now led flood
	shift
	led=$(leaderships)
	usual=$(writes 1)
	x 0 nice -n 19 "$ATTACK" --to "$(address 1)" --ca "$LAB_TMP/root" "$@" >"$LAB_TMP/flood" &
	flood=$!
	sleep 0.5
	now=$(writes 2)
	check "$name: writes succeed" test -n "$now"
	goal "  us for a write, before it $usual" "$now" $((2 * usual))
	check "  a published port answers" port_answers
	[ -z "$flood_busy" ] || busy=$(daemon_kb)
	check "  the attack has run to its end" wait $flood
	check "  no other manager has come to lead" is "$led" leaderships
	echo "      $(grep -vE '^(hello|closed)' "$LAB_TMP/flood" | sort | uniq -c | head -n 3)"
}
flood_busy=
check "a published port" sb 1 service create --name port --publish 8081:80 \
	--constraint node.hostname==h1 lab/box
check "  answers" eventually 5 port_answers
flooded "strangers with thousands of certificates" --foreign "$(name 1)" chains 60 3000
flooded "strangers who shake hands" handshakes 60 3000
at=$(log_lines)
flooded "a worker whose reports do not parse" --as "$LAB_TMP/id2" reports 3000 '{"Statuses":7}'
flooded "a worker whose reports say nothing" --as "$LAB_TMP/id2" reports 3000 '{}'
took=$(($(log_lines) - at))
check "  and the log has some lines a second ($took)" [ $took -lt 120 ]
nodes=$(sb 1 node ls -q | sort)
idle=$(daemon_kb)
flood_busy=yes
flooded "half-sent messages of 20 nodes" --token "$worker" halves 20 3000
check "  in 48 MB more of memory ($idle KB before, $busy KB)" [ "$busy" -lt $((idle + 49152)) ]
check "  these nodes are removed" sb 1 node rm --force \
	$(comm -13 <(echo "$nodes") <(sb 1 node ls -q | sort))
check "  and the port" sb 1 service rm port
check "the worker finds its way back" eventually 15 is 3 sh -c \
	"'$LAB' x 1 '$SWARMBOX' node ls | grep -c Ready"
lab_end
