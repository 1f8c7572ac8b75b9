#!/bin/bash
# A project serves on after an updater has replaced its containers at the engine, as under Docker's Compose,
# and `restart` brings a changed secret.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
lab_begin 2
# shellcheck source=tests/lab/compose/everyday.sh
. "$LAB_TREE/tests/lab/compose/everyday.sh"

update() { x "$1" python3 -S "$LAB_TREE/tests/lab/compose/updater.py" updated >"$LAB_TMP/twins"; }
twins_run() { d "$1" ps -q --no-trunc | grep -Ff "$LAB_TMP/twins"; }
answers() { eventually 20 is "$1"$'\ntea' get "$IP:8030/cgi-bin/a"; }
of_app() { d "$1" ps -aq --filter label=com.docker.compose.service=app | head -n 1; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
for by in theirs ours; do
	echo first >"$LAB_TMP/everyday/key.txt"
	check "$by: up" "$by" updated up -d --wait
	check "  a row" "$by" updated exec -T db sh -c 'echo tea >/data/row'
	check "  the updater replaces both containers" update 1
	check "  the project serves, with its data and secret" answers first
	echo second >"$LAB_TMP/everyday/key.txt"
	[ $by = theirs ] || break
	check "  restart" theirs updated restart
	check "  brings the changed secret" answers second
	check "  down" theirs updated down -v
done
check "  no twin runs" not twins_run 1
check "  health names the updater" has 'warning.*h1 has replaced a container of service updated_db.*up -d --pull always' sb 1 health
check "  restart" ours updated restart
check "  brings the changed secret" answers second
check "  and ends the updater's warning" eventually 10 sb 1 health

export HOST=h2
check "the application moves to the worker" ours updated up -d --wait
check "  whose daemon stops" sb_kill 2 TERM
check "  for the time of an update" update 2
check "  and starts again" sb 2 worker --foreground=false
check "  the twin is stopped" eventually 10 not twins_run 2
check "  and the project serves" answers second

task=$(of_app 2)
d 2 inspect -f '{{range $k, $v := .Config.Labels}}{{printf "%s=%s\n" $k $v}}{{end}}' "$task" >"$LAB_TMP/labels"
check "a twin by hand, which would return with the engine" eval 'd 2 rm -f "$task" &&
	d 2 run -d --name twin --restart always --network none --label-file "$LAB_TMP/labels" lab/box'
check "  is removed" eventually 10 is '' d 2 ps -aq --filter name=twin
check "  and the project serves" answers second

check "docker stop" d 2 stop "$(of_app 2)"
check "  and an image of that container" d 2 commit "$(of_app 2)" debugged
check "  runs" d 2 run -d --name debugged --network none debugged sleep 600
check "  undisturbed, and the service stays stopped" always 5 is debugged d 2 ps --format '{{.Names}}'
check "down" ours updated down
check "  leaves only the user's container" eventually 10 is debugged d 2 ps -a --format '{{.Names}}'
lab_end
