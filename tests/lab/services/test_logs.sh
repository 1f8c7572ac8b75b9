#!/bin/bash
# A worker's logs arrive whole and unchanged, at the leader and through a follower, also on a slow link.
# They disturb nothing else, and a log that breaks off is an error.
# LOG_LINES (500,001) is the size of the large log, of which SLOW_LINES (all) cross the slow link.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3
each=$((${LOG_LINES:-500001} / 3))
slow_each=$((${SLOW_LINES:-3 * each} / 3))

# The long lines are full of timestamps in the engine's format, so that a piece of a split line may
# look like the start of a new one.
cat >"$LAB_TMP/shop.yaml" <<Y
x-task: &task {image: lab/box, deploy: {placement: {constraints: [node.hostname==h3]}}}
x-long: &long |
  line() { yes "\$\$1 2027-01-02T03:04:05.678901234Z" | head -c \$\$2 | tr '\n' ' '; echo end; }
  line a 20000; line b 40000 >&2; echo; echo '  short  '; line c 3000000
  printf 'no line break'
services:
  big:
    image: lab/box
    command: [sh, -c, 'seq $each | sed "s/.*/\$\$(hostname) & $(printf '%060d' 0)/"; exec sleep 9999']
    deploy: {replicas: 3, placement: {constraints: [node.hostname==h3]}}
  long: {<<: *task, command: [sh, -c, *long]}
  terminal: {<<: *task, command: [sh, -c, *long], tty: true}
  tagged: {<<: *task, logging: {options: {labels: a}}, command: [sh, -c, 'echo one; echo two words']}
  mute: {<<: *task, logging: {driver: none}}
  ticks: {<<: *task, command: [sh, -c, 'for i in \$\$(seq 99999); do echo \$\$i; sleep 0.1; done']}
Y
compose() { sb "$1" compose -p shop -f "$LAB_TMP/shop.yaml" "${@:2}"; }
containers() { d 3 ps -aq --filter "label=com.docker.swarm.service.name=shop_$1"; }
has_printed_all() { for c in $(containers big); do d 3 logs --tail 1 "$c"; done | grep -c " $each "; }
# The replicas' lines begin with their names. The sort keeps each replica's order.
by_replica() { LC_ALL=C sort -s -k 1,1 | md5sum; }
engine_sum() { for c in $(containers big); do d 3 logs "$@" "$c"; done | by_replica; }
sum_of() { (set -o pipefail && "$@" | by_replica); }
# memory_kb I FIELD: prints that field of /proc/PID/status for host I's daemon.
memory_kb() { x "$1" awk "/^$2:/ { print \$2 }" "/proc/$(daemon "$1")/status"; }
has_grown_little() {
	local grown=$(($(memory_kb "$1" VmHWM) - before[$1]))
	echo "$grown kB" | tee "$LAB_TMP/grown"
	[ "$grown" -le 10000 ]
}
ended_connections() { for i in 1 2 3; do sb "$i" logs; done | awk '/connection.* ended/ { n++ } END { print n + 0 }'; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a follower joins" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a worker joins" join 3 --token "$(token 1 worker)" "$(address 1)"
check "the project runs" compose 1 up -d
check "its replicas have printed their lines" eventually 60 is 3 has_printed_all
whole=$(engine_sum)
for i in 1 2 3; do before[i]=$(memory_kb "$i" VmRSS); done

check "compose logs equals the engine's logs" is "$whole" sum_of compose 1 logs --no-log-prefix big
check "  also through a follower" is "$whole" sum_of compose 2 logs --no-log-prefix big
check "service logs does" is "$whole" sum_of sb 2 service logs --raw shop_big
check "docker's does" is "$whole" sum_of api 2 service logs --raw shop_big
stalling() { api "$1" service logs shop_big | (sleep 5 && cut -d '|' -f 2 | cut -c 2-); }
check "a reader that stalls gets all" is "$whole" sum_of stalling 1
check "  also through a follower" is "$whole" sum_of stalling 2

# slowly I: reads a large log through host I. Meanwhile, checks that an open shell on the worker
# still answers, and that new commands start there.
slowly() {
	local reader from ms longest=0 answer
	coproc shell { sb "$1" service exec -i shop_ticks sh 2>&1; }
	sum_of compose "$1" logs --no-log-prefix --tail "$slow_each" big >"$LAB_TMP/sum" &
	reader=$!
	while kill -0 "$reader" 2>/dev/null; do
		from=${EPOCHREALTIME/[.,]/}
		is hi sb "$1" service exec shop_ticks echo hi || return
		ms=$(((${EPOCHREALTIME/[.,]/} - from) / 1000))
		longest=$((ms > longest ? ms : longest))
		echo 'echo alive' >&"${shell[1]}" && read -rt 60 answer <&"${shell[0]}" || return
		is alive echo "$answer" || return
		lab_pause 1
	done
	echo "$longest" >"$LAB_TMP/longest"
	echo exit >&"${shell[1]}"
	wait "$reader" && is "$part" cat "$LAB_TMP/sum"
}
part=$(engine_sum --tail "$slow_each")
for i in 3 2; do
	"$LAB" delay $i 20 5
	check "the log crosses h$i's link of 5 Mbit/s, beside a shell" slowly 2
	goal "the slowest exec meanwhile, in ms" "$(cat "$LAB_TMP/longest")" 2000
	"$LAB" delay $i 0
done
for i in 1 2 3; do
	check "h$i's daemon has grown by at most 10 MB" has_grown_little $i
	echo "# $(cat "$LAB_TMP/grown")"
done
check "no connection has ended" is 0 ended_connections

# stdout and stderr have no order between them, so sort the lines. The commands add a line end to
# the last line.
lines_sum() { (set -o pipefail && "$@" 2>&1 | awk 1 | LC_ALL=C sort | md5sum); }
streams_sum() { "$@" >"$LAB_TMP/1" 2>"$LAB_TMP/2" && cat "$LAB_TMP/2" "$LAB_TMP/1" | lines_sum cat; }
counted() { (set -o pipefail && "$@" 2>&1 | wc -l); }
for name in long terminal; do
	sum=$(streams_sum d 3 logs "$(containers $name)")
	check "$name: compose logs changes no line" is "$sum" lines_sum compose 2 logs --no-log-prefix $name
	check "  nor does service logs" is "$sum" streams_sum sb 2 service logs --raw shop_$name
	check "  nor the API" is "$sum" streams_sum api 2 service logs --raw shop_$name
	check "  each line has one prefix" is 6 counted compose 1 logs -t $name
	check "  also a task's" is 6 counted sb 1 service logs "$(sb 1 service ps -q shop_$name)"
done
check "docker prints a line of 40,000 bytes as one" has '^[^|]*\| (b [^|]*){1000}end$' \
	api 1 service logs shop_long
check "a log option takes no word from a line" is $'one\ntwo words' compose 1 logs --no-log-prefix tagged
check "a service without a log spoils no other's" compose 1 logs --tail 1 mute ticks
check "  but says so by itself" fails 'does not support reading|none' sb 1 service logs shop_mute

# begin_reading I ARG...: host I runs `compose logs`, until end_reading.
begin_reading() {
	compose "$1" logs --no-log-prefix "${@:2}" >"$LAB_TMP/read" 2>"$LAB_TMP/errors" &
	reader=$!
}
has_ended() { ! kill -0 "$reader" 2>/dev/null; }
ends_with() { eventually 60 has_ended && exits 1 wait "$reader" && has "$1" cat "$LAB_TMP/errors"; }
has_lines() { [ "$(wc -l <"$LAB_TMP/read")" -gt "$1" ]; }
is_ready() { is ready sb 1 node inspect -f '{{.Status.State}}' h3; }
sent_kb() { x 3 awk '$1 == "eth0:" { print int($10 / 1000) }' /proc/net/dev; }
has_sent() { [ "$(sent_kb)" -gt "$1" ]; }

"$LAB" delay 3 20 1
sent=$(sent_kb)
begin_reading 2 big
eventually 10 has_sent $((sent + 200))
sb_signal 3 KILL "$DAEMON"
check "a log whose node's daemon dies is an error" ends_with 'the log from node h3 is incomplete'
"$LAB" delay 3 0
check "the worker returns" sb 3 worker --foreground=false
eventually 30 is_ready

begin_reading 2 -f ticks
eventually 10 has_lines 1
sb_signal 3 KILL "$DAEMON"
eventually 10 sb 3 worker --foreground=false
check "a followed log outlasts the daemon's restart" eventually 30 has_lines $(($(wc -l <"$LAB_TMP/read") + 20))
check "  without a gap or a repeated line" awk '$1 != NR { exit 1 }' "$LAB_TMP/read"
"$LAB" cut 3
check "  and is an error once the node is down" ends_with 'the log from node h3 is incomplete: that node is down'
lab_end
