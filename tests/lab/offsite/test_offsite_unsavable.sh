#!/bin/bash
# A single SQLite file with a WAL is named at `up`, and fails a run, a copy and an export. A dump is not
# loaded into PostgreSQL's folder if that is a mount point.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 2

in_task() { sb 1 service exec "$1" sh -c "$2"; }
journal() { python3 -c "import sqlite3; sqlite3.connect('app.db').executescript('pragma journal_mode=$1; create table if not exists t(a)')"; }
WAL='is an SQLite database whose WAL is outside the bind'
PG=/var/lib/postgresql/data

mkdir -p "$LAB_TMP"/{notes,shop/disk} && cd "$LAB_TMP/notes" || exit
cat >compose.yaml <<END
services:
  app: {image: lab/box, stop_signal: KILL, command: sleep 999, volumes: ['./app.db:/app.db'],
    labels: [swarmbox.backup.exclude=image], deploy: {labels: [swarmbox.copy=2s]}}
END
folder_start
check "a swarm" eval "restic_image 1 && sb 1 init --advertise-addr $(address 1) && x 2 mount -t tmpfs disk $PWD" || lab_end
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
journal delete
check "without a WAL, up says nothing" not has SQLite sb 1 compose up --wait --home h1
(umask 077 && offsite_enable --schedule @yearly >"$LAB_TMP/key")
check "  and the file is saved" eval 'eventually 120 offsite_is_idle && has app.db sb 1 offsite ls'
check "  and exported" sb 1 volume export -q ./app.db ../app.tar
journal wal
check "with a WAL, up warns" has "warning: .*app.db $WAL" sb 1 compose up -d
check "  a run fails" fails "app.db: it $WAL" offsite run
check "  and an export" fails "$WAL" sb 1 volume export -q ./app.db ../wal.tar
check "  and a copy" eventually 30 has "cop.*$WAL" sb 1 health
check "a stopped service's file is exported" eval 'sb 1 compose stop && sb 1 volume export -q ./app.db ../wal.tar'
check "a running service moves" eval 'sb 1 compose start && sb 1 compose move -q h2'

cd ../shop || exit
cat >compose.yaml <<END
services:
  db: {image: lab/box, stop_signal: KILL, command: sleep 999, volumes: ['./disk:$PG'], labels: {
    swarmbox.backup.exclude: image, swarmbox.backup.dump: 'cat $PG/rows', swarmbox.backup.load: 'cat >$PG/rows'}}
END
check "a database on a mount point" eval "x 1 mount -t tmpfs disk $PWD/disk && sb 1 compose up --wait --home h1"
check "  has a row" in_task shop_db "echo saved >$PG/rows"
offsite run 2>/dev/null # the other project still fails
in_task shop_db "echo newer >$PG/rows"
before=$(d 1 ps -q --filter name=shop_db)
check "its dump is refused" exits 1 eval 'offsite restore --stack shop --from dump --yes >../said 2>&1'
check "  with advice" grep 'disk keeps its old data inside: set PGDATA.*volumes' ../said
check "  before anything changes" is "$before"$'\nnewer' eval "d 1 ps -q --filter name=shop_db; in_task shop_db 'cat $PG/rows'"
check "its files return" eval "offsite restore --stack shop --from volumes --yes && is saved in_task shop_db 'cat $PG/rows'"
lab_end
