#!/bin/bash
# Data in an image's VOLUME and an empty backup are named. A project with all the files that can travel
# returns, and `up` names those that `get` has not brought. Then come replaced volumes, and `recover --at`.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
restic_find
lab_begin 1

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; } 2>&1 | sed 's/^/      /'
	lab_end
}
in_task() { sb 1 service exec "$1" sh -c "$2"; }
# shellcheck disable=SC2119 # busybox alone
volume_image() { pack_programs /bin/true && tar -C "$LAB_TMP/root" -c . | image_import 1 -c 'VOLUME /pg/data' - lab/volume; }
said() { "$@" >"$LAB_TMP/said" 2>&1 || { cat "$LAB_TMP/said" && false; }; }
has_run_ended() { offsite_is_idle | sed 's/"Verdicts".*//' | grep EndedAt; } # a verdict has ended, too
BOX="image: lab/volume, stop_signal: KILL, healthcheck: {test: 'true', interval: 2s}"

mkdir -p "$LAB_TMP/site/html" && cd "$LAB_TMP/site" || exit
echo "{services: {db: {$BOX, command: sleep 999, volumes: ['db:/pg'], labels: [swarmbox.backup.exclude=image]}},
  volumes: {db: }}" >../stack.yaml
folder_start
must "images" eval 'restic_image 1 && volume_image'
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
# Deploy with Docker's client, because swarmbox's own deploy would keep the data of the image's
# VOLUME.
must "a stack with a mount above the VOLUME" api 1 stack deploy --resolve-image never -c "$LAB_TMP/stack.yaml" old
must "  has a row" eventually 30 in_task old_db 'echo row >/pg/data/rows'
(umask 077 && offsite_enable --schedule @yearly --keep last=2 >"$LAB_TMP/key")
must "the first run ends" eventually 120 offsite_is_idle
check "health warns of the VOLUME" has '^warning .*old_db:/pg/data .*not in the backups' sb 1 health
check "status names the empty backup" has 'volume old_db .*its backup is empty' sb 1 offsite status
must "verify" said offsite verify
check "  names both" is 2 grep -cE 'backup of volume old_db is empty|old_db:/pg/data is not in the backups' ../said
must "  it is removed" eval 'sb 1 stack rm old && eventually 30 sb 1 volume rm old_db && sb 1 offsite forget old'

for i in {1..10}; do head -c 410000 /dev/urandom >"html/$i"; done
echo on >site.conf
cat >compose.yaml <<END
services:
  web: {$BOX, command: sleep 999, volumes: ['./html:/html:ro', './site.conf:/site.conf:ro', 'files:/files']}
  db: {$BOX, command: 'sh -c "[ ! -e /pg/data/old ] && touch /pg/data/rows && exec sleep 999"',
    volumes: ['rows:/pg/data', 'exports:/exports'], labels: {
      swarmbox.backup.dump: 'while [ -e /tmp/slow ]; do sleep 1; done; cat /pg/data/rows',
      swarmbox.backup.load: 'cat >>/pg/data/rows'}}
volumes: {files: , rows: , exports: }
END
sum=$(cat html/* | md5sum)
must "a project with 4 MB of files" sb 1 compose up --wait
must "  has data" in_task site_db 'echo first | tee /pg/data/rows /exports/list'
must "  is saved" offsite run
check "  and not called empty" not has 'site_rows .*empty' sb 1 offsite status
must "  and removed" sb 1 compose down -v
must "it returns, by its dump" offsite restore --stack site --from dump
check "  with its files" is "$sum" in_task site_web 'cat /html/* | md5sum'
check "  and the database's other volume" is $'first\nfirst' in_task site_db 'cat /pg/data/rows /exports/list'

must "its compose file comes to a new folder" eval 'offsite get --stack site ../new/site && cd ../new/site'
before=$(d 1 ps -q)
check "up refuses" not said sb 1 compose up -d
check "  names both binds" is 2 grep -cE 'web needs .*/(html|site.conf)$' "$LAB_TMP/said"
check "  and has changed nothing" is "$before"$'\ncompose.yaml' eval 'd 1 ps -q; ls'
cp -r "$LAB_TMP"/site/{html,site.conf} .
must "with the files, it works" sb 1 compose up --wait --yes # from another folder

must "a new anonymous volume" sb 1 compose up --wait -V --force-recreate web
must "  the database's files get another version" in_task site_db 'touch /pg/data/old'
must "  a run" offsite run
must "a slow run" eval "in_task site_db 'touch /tmp/slow' && offsite run -d && sleep 3"
at=$(date -u +%FT%TZ)
must "  captures a later mistake" in_task site_db 'sleep 2; echo mistake >/pg/data/rows; rm /tmp/slow'
must "  and ends" eventually 120 has_run_ended
check "the replaced volume keeps no snapshot" is 2 eval 'sb 1 offsite ls site_files | grep -c site_files'
check "  and is no longer saved" not has 'anonymous.*anonymous' sb 1 offsite ls --format '{{.Names}}' site_files
check "a time before the mistake avoids it" is first offsite get --at "$at" site_rows:/rows -
listed=$(sb 1 offsite ls --format '{{.Time}}' site_rows | tail -n1)
check "  the listed time chooses its run" is mistake offsite get --at "$listed" site_db -

must "a blank host" eval 'host_clean 1 && restic_image 1'
must "  recovers as of that time" said offsite recover -y --at "$at" --key-file "$LAB_TMP/key" \
	--advertise-addr "$(address 1)" "$DESTINATION"
check "  by the dump, after the volumes" grep 'warning: site_db did not start' "$LAB_TMP/said"
check "  without the mistake" is $'first\nfirst' in_task site_db 'cat /pg/data/rows /exports/list'
lab_end
