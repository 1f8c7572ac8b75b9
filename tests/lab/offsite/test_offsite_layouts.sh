#!/bin/bash
# A dump loads into PostgreSQL with PGDATA elsewhere, with a volume for its WAL, behind a slow init script,
# and after a major upgrade. `cancel` ends a hung dump without harm to the server.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "PostgreSQL's layouts" "PostgreSQL is missing"; lab_end; }
restic_find
lab_begin 1

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 stack ps --no-trunc pg; } 2>&1 | sed 's/^/      /'
	lab_end
}
in_task() { sb 1 service exec "pg_$1" sh -c "$2"; }
sql() { sb 1 service exec "pg_$1" psql -h 127.0.0.1 -U shop -Atqc "$2"; }
restore() {
	offsite restore "$@" >"$LAB_TMP/said" 2>&1 || { cat "$LAB_TMP/said" && false; }
}
has_saved_row() { is 1 sql "$1" 'set role app; select id from orders'; }

mkdir -p "$LAB_TMP/pg"/{init,exports} && cd "$LAB_TMP/pg" || exit
install -d -o 999 wal
echo 'select pg_sleep(4); create role app' >init/role.sql
chmod -R a+rX init && git init -q && git add init
cat >compose.yaml <<END
services:
  moved: &postgres
    image: lab/postgres
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: sesame, PGDATA: /rows}
    healthcheck: {test: pg_isready -U shop, interval: 2s, start_period: 2m}
    volumes: [rows:/rows, ./init:/docker-entrypoint-initdb.d]
    labels:
$(manual_labels postgres)
      swarmbox.backup.exclude: image
  wal:
    <<: *postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: sesame, POSTGRES_INITDB_WALDIR: /wal,
      POSTGRES_INITDB_ARGS: --waldir=/wal}
    volumes: [base:/var/lib/postgresql/data, ./wal:/wal, ./init:/docker-entrypoint-initdb.d:ro, ./exports:/exports]
volumes: {rows: , base: }
END

folder_start
must "images" eval 'restic_image 1 && dumps_postgres_image 1'
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "two servers" sb 1 compose up --wait
for db in moved wal; do
	must "  $db has a row" eventually 60 sql $db 'create table orders as select 1 id; grant select on orders to app'
done
# The socket also leads to the temporary server, so this command's success does not prove that the
# real server runs.
must "  one dumps through its socket" sb 1 service update -q --label-add 'swarmbox.backup.dump=pg_dump -U shop -Fc' pg_moved
echo saved >exports/list
must "backups are on" offsite_enable --schedule @yearly
must "  the first run ends" eventually 120 offsite_is_idle

for from in volumes dump; do
	for db in moved wal; do must "$db loses its row" sql $db 'delete from orders'; done
	echo later >exports/list
	must "a restore from the $from" restore --stack pg --from $from
	for db in moved wal; do check "  brings it back to $db" eventually 30 has_saved_row $db; done
	check "  and the other folder" is saved cat exports/list
	check "  git misses nothing" git diff --exit-code
done

for db in moved wal; do must "$db has the files of another version" in_task $db "echo 9.6 >\$PGDATA/PG_VERSION"; done
must "  in its backup" offsite run
sb 1 compose restart >/dev/null 2>&1 # both fail
check "a restore fails" has 'service pg_wal does not run' restore --stack pg
must "  unless it may take the dumps" restore --stack pg --from either
for db in moved wal; do
	check "  warns of $db" grep "warning: pg_$db did not start on its restored volumes.*may lack" "$LAB_TMP/said"
	check "  which has its row" has_saved_row $db
done

must "a dump that hangs" sb 1 service update -q --label-add 'swarmbox.backup.dump=sh -c "sleep 777; :" | gzip' pg_moved
must "  runs" eval "offsite run -d && eventually 30 in_task moved 'pidof sleep gzip'"
must "cancel" sb 1 offsite cancel
check "  ends it" eventually 30 not has 'sleep 777|gzip' in_task moved ps
check "  and the server has not crashed" not has 'terminating any other' sb 1 service logs pg_moved
must "pg_moved loses its row again" sql moved 'delete from orders'
must "  a load does not wait for that command to end" x 1 timeout 300 "$SWARMBOX" offsite restore dump:pg_moved
check "  and brings the row back" has_saved_row moved
check "  the command has ended" not has 'sleep 777' in_task moved ps
lab_end
