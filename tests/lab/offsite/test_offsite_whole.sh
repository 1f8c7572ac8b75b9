#!/bin/bash
# A project with PostgreSQL, a folder outside its checkout and two volumes that bind a folder is saved,
# damaged and restored. Then it is recovered on blank hosts. Each file is back both times.
# In between, `verify` must fail where a restore would, and a failed restore must return the former files.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "a whole project" "PostgreSQL is missing"; lab_end; }
restic_find
lab_begin 2

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 volume ls; sb 1 stack ps --no-trunc shop; } 2>&1 | sed 's/^/      /'
	lab_end
}
SRV=/run/media/srv # each host has its own
LOGS=/run/log/journal # a host's own path
FOLDERS=("$SRV/media" "$SRV/scans" "$SRV/by-hand" "$LAB_TMP/shop/uploads")
in_app() { sb 1 service exec shop_app sh -c "$1"; }
sql() { sb 1 service exec shop_db psql -h 127.0.0.1 -U shop -Atq -v ON_ERROR_STOP=1 -c "$1"; }
orders() { sql "select count(*), md5(string_agg(note, '' order by id)) from orders"; }
# describe FOLDER...: each entry's type, owner, mode and content, without the folders' own names.
describe() {
	local folder
	for folder; do
		x 1 sh -ec "cd $folder; find . -exec stat -c '%n %F %u:%g %a' {} + | sort
			find . -type f -exec md5sum {} + | sort" || return
	done
}
seen_by_app() { in_app 'find /media /scans /hand /uploads -type f -exec md5sum {} + | sort'; }
damage() {
	in_app "for d in /media /scans /hand /uploads; do echo $1 >\$d/text; rm -rf \$d/2026; echo $1 >\$d/stray; done"
}
texts() { x 1 cat "${FOLDERS[@]/%//text}" | xargs; }
is_all_back() {
	is "$described" describe "${FOLDERS[@]}" && is "$seen" seen_by_app && is "$rows" orders
}
write_log() { x 1 sh -c "mkdir -p $LOGS && echo $1 >$LOGS/boot"; }
said() { "$@" 2>&1; }
recover() {
	sb 1 offsite recover --credentials "$CREDENTIALS" --key-file "$LAB_TMP/key" --advertise-addr "$(address 1)" "$@" \
		"$DESTINATION"
}

mkdir -p "$LAB_TMP"/{shop/uploads,disk/{media,scans,by-hand}} && cd "$LAB_TMP/shop" || exit
chown 33:33 ../disk/scans && chmod 750 ../disk/scans
cat >compose.yaml <<END
services:
  db:
    image: lab/postgres
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: sesame}
    healthcheck: {test: pg_isready -h 127.0.0.1 -U shop, interval: 1s, start_period: 2m}
    volumes: [db:/var/lib/postgresql/data]
  app:
    image: lab/box
    command: sleep 9999
    stop_signal: KILL
    restart: always
    volumes: ['$SRV/media:/media', 'scans:/scans', 'hand:/hand', './uploads:/uploads', 'logs:/logs']
    labels: {swarmbox.backup.exclude: image}
volumes:
  db:
  scans: {driver_opts: {type: none, o: bind, device: $SRV/scans}}
  logs: {driver_opts: {type: none, o: bind, device: $LOGS}}
  hand: {external: true}
END

must "the images" eval 'restic_image 1 && dumps_postgres_image 1'
must "a disk" x 1 sh -c "mkdir -p $SRV && mount --bind $LAB_TMP/disk $SRV"
must "a log of the host" write_log first
must "a bucket" s3_start 0
must "a volume that the user creates" d 1 volume create -o type=none -o o=bind -o "device=$SRV/by-hand" hand
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a project" sb 1 compose up --wait
must "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
must "the database gets rows" sql "create table orders as select n id, md5(n::text) note from generate_series(1, 3000) n"
# shellcheck disable=SC2016 # the container's shell expands these
must "  and each folder files" in_app 'for d in /media /scans /hand /uploads; do
	mkdir -p $d/2026/empty && echo saved >$d/text && head -c 300000 /dev/urandom >"$d/2026/a photo" &&
	ln -s ../text $d/2026/link && chown 33:44 $d/text && chmod 640 $d/text || exit; done'
described=$(describe "${FOLDERS[@]}") seen=$(seen_by_app) rows=$(orders)
(umask 077 && offsite_enable --schedule @daily >"$LAB_TMP/key")
must "the first run ends" eventually 120 offsite_is_idle
must "  all is well" eventually 30 has '^All is well' sb 1 health

must "the files are damaged" damage broken
must "  and so are the rows" sql "delete from orders where id > 10"
check "a restore asks about the outside folder" has "folder $SRV/media is outside" said offsite restore --stack shop
check "  and fails without an answer" exits 1 offsite restore --stack shop
check "  nothing has changed" is 'broken broken broken broken' texts
check "  also in the database" has '^10\|' orders
must "--skip-shared restores the rest" offsite restore --stack shop --skip-shared
check "  only the project's own folder" is 'broken broken broken saved' texts
check "  and the database" is "$rows" orders
must "--yes restores everything" offsite restore --stack shop --yes
check "  each file is back" is_all_back
check "  the former files lie beside the device" is broken x 1 sh -c "cat $SRV/scans.before-*/stray"
check "  all is well" eventually 30 has '^All is well' sb 1 health
check "  volume rm deletes them" eventually 30 eval "sb 1 volume rm --former shop_scans && ! ls -d ../disk/scans.*"

must "the device is deleted" eval "sb 1 compose stop app && rm -r ../disk/scans"
must "  and restored by its volume's name" offsite restore shop_scans
must "  the service starts" sb 1 compose start app
check "  each file is back" eventually 30 is_all_back

must "a disk is mounted in the device" x 1 sh -c "mkdir $SRV/scans/disk && mount -t tmpfs disk $SRV/scans/disk"
check "  a restore refuses" has 'shop_scans was not restored.*is a mount point inside' said offsite restore --stack shop --yes
check "  and verify fails for the same reason" has 'shop_scans cannot be restored.*is a mount point inside' said offsite verify
check "  health warns" has 'verification of stack-shop has failed' sb 1 health
must "the disk is gone" x 1 sh -c "umount $SRV/scans/disk && rmdir $SRV/scans/disk"
check "  verify passes" offsite verify

must "newer files" damage newer
must "a container outside the swarm uses a volume" d 1 run -d --name guest -v hand:/hand lab/box sleep 999
check "  the restore fails" has 'stop guest; all data is as before' said offsite restore --stack shop --yes
check "  and each folder has its former files" is 'newer newer newer newer' texts
check "  also for the service" eventually 60 is newer in_app 'cat /scans/text'
must "  the container is removed" d 1 rm -f guest

must "the project is removed" eval "sb 1 compose down -v && rm -r ../disk/scans"
must "  and returns" offsite restore --stack shop --yes
check "  each file is back" is_all_back
must "a last backup" offsite run

cd "$LAB_TMP" && rm -r shop
must "both hosts are wiped" eval 'host_clean 2 && host_clean 1 && restic_image 1'
must "  the new host has its own log" write_log second
check "a recovery asks before it takes the destination over" has 'needs confirmation' said recover
must "  with --yes, it waits for the other host" has 'swarmbox join --token' recover --yes
must "  which joins" join 2 --token "$(token 1 worker)" "$(address 1)"
must "the recovery ends" has '^The data is back' sb 1 offsite recover
check "  each file is back" is_all_back
check "  but not the lost host's log" is second in_app 'cat /logs/boot'
check "  the volume binds its device" is "$SRV/scans" d 1 volume inspect -f '{{.Options.device}}' shop_scans
check "  and so does the user's" is "$SRV/by-hand" d 1 volume inspect -f '{{.Options.device}}' hand
check "  all is well" eventually 60 has '^All is well' sb 1 health
lab_end
