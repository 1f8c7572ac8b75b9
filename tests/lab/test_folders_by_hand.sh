#!/bin/bash
# A user replaces or deletes the folder of a stopped project, and follows the advice.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
only_slow "folders that are replaced by hand"
lab_begin 2

SHOP=/var/lib/docker/shop # each host has its own
cat >"$LAB_TMP/compose.yml" <<'END'
services:
  db: {image: lab/box, command: sleep 1000, stop_signal: SIGKILL, restart: always, volumes: ["./data:/data"]}
END
IN_SHOP=("$LAB" x 1 env -C "$SHOP" "PWD=$SHOP")
shell() { "${IN_SHOP[@]}" sh -c "$1"; }
shop() { "${IN_SHOP[@]}" timeout 90 "$SWARMBOX" "$@"; }
waits() { says "waiting: .*$1.*volume forget" TERM "${IN_SHOP[@]}" "$SWARMBOX" compose "${@:2}"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
x 1 install -D "$LAB_TMP/compose.yml" $SHOP/compose.yml
check "up" shop compose up -d || lab_end
check "  and a file" sb 1 service exec shop_db touch /data/monday

check "stop" shop compose stop
check "  and a restore by hand" shell 'mv data old && cp -a old data'
check "start says why it waits" waits "another folder" start
check "  and so does up" waits "another folder" up -d
check "  and ps" has "Waiting: .*another folder" shop compose ps -a
check "  and service ps" has "another folder" sb 1 service ps --no-trunc shop_db
check "  and health blames no engine" has "shop_db runs 0 of 1 replicas$" sb 1 health
check "the user chooses that folder" shop volume forget ../shop/data --keep h1
check "  so the task has it" eventually 30 is monday sb 1 service exec shop_db ls /data
check "  and no loss is named" eventually 10 has "^All is well" sb 1 health

for habit in 'rm -r data' 'rm -r data && mkdir data'; do
	check "stop" shop compose stop
	check "  and $habit" shell "$habit"
	check "up says why it waits" waits "h1" up -d
	check "the user gives the data up" shop volume forget ./data
	check "  so the task writes" eventually 30 sb 1 service exec shop_db touch /data/tuesday
	check "  into the project's folder" is tuesday shell 'ls data'
done
lab_end
