#!/bin/bash
# A task runs where its volume's data is, or waits. test_databases_keep_rows.sh has real databases and outages.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

cat >"$LAB_TMP/compose.yml" <<'Y'
services:
  db: {image: lab/box, volumes: ["data:/data"]}
volumes: {data: {}}
Y
deploy() { sb 1 stack deploy -c "$LAB_TMP/compose.yml" app; }
available() { sb 1 node update --availability "$2" "$1"; }
add_row() { sb 1 service exec app_db sh -c "echo $1 >>/data/rows"; }
# holds NODE ROWS: the task runs there, and reads these rows.
holds() {
	is "$1" sb 1 service ps -f desired-state=running --format '{{.Node}}' app_db &&
		is "$2" sb 1 service exec app_db sh -c 'xargs </data/rows'
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "only the worker takes tasks" available h1 pause
check "a stack without a label of swarmbox" deploy
check "  writes to its volume" eventually 10 add_row one
check "the manager takes tasks again" available h1 active

check "a drain" available h2 drain
check "  makes the task wait" eventually 10 has "volume is on h2: .*is drained" sb 1 service ps --no-trunc app_db
check "  health names the way out" eventually 10 has "app_db.*h2.*swarmbox volume" sb 1 health
check "  and no empty volume is made" is "" d 1 volume ls -q
check "the volume moves" sb 1 volume move app_data h1
check "  and the task finds its row" eventually 10 holds h1 one
check "  it adds another" add_row two

check "stack rm" sb 1 stack rm --detach=false app
check "only the old home takes tasks" eval 'available h2 active && available h1 drain'
check "a new deploy" eventually 10 sb 1 stack deploy -d -c "$LAB_TMP/compose.yml" app
check "  waits for the newest data" eventually 10 has "volume is on h1" sb 1 service ps --no-trunc app_db
check "  whose host returns" available h1 active
check "  with both rows" eventually 10 holds h1 "one two"
lab_end
