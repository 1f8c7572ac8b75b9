#!/bin/bash
# What only `compose run` has written is saved, and returns. A run names a volume that has lost its files.
# A folder whose disk is absent fails, and keeps its last backup.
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
admin() { sb 1 compose run -q --rm -T admin sh -c "$1" </dev/null; }
run_aloud() { offsite run 2>&1; }
plug() { x 1 mount --bind "$TOP/disk-$1" "$TOP/$1"; }
TOP=/run/media/disks # the host has its own

mkdir -p "$LAB_TMP/site" && cd "$LAB_TMP/site" || exit
cat >compose.yaml <<END
services:
  web:
    image: lab/box
    command: sleep 999
    stop_signal: KILL
    volumes: ['$TOP/photos:/photos:ro', '$TOP/films/old:/films:ro', 'rows:/rows', '/notes']
    labels: {swarmbox.backup.include: '/photos,/films', swarmbox.backup.exclude: image}
  admin:
    image: lab/box
    profiles: [tools]
    volumes: ['keys:/keys', './out:/out', '$TOP/mail:/mail', 'scans:/scans']
    labels: {swarmbox.backup.include: /mail}
volumes: {rows: , keys: , notes: , scans: {driver_opts: {type: none, o: bind, device: $TOP/scans}}}
END
folder_start
must "restic" restic_image 1
must "four disks" x 1 sh -ec "mkdir -p $TOP; cd $TOP; mkdir photos mail disk-photos disk-mail scans disk-scans
	mkdir -p films disk-films/old; echo cat | tee disk-photos/1 disk-films/old/1"
must "  are mounted" eval 'plug photos && plug films && plug mail && plug scans'
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a project" sb 1 compose up --wait
must "a one-off command writes" admin 'echo one | tee /keys/1 /out/1 /mail/1 /scans/1'
(umask 077 && offsite_enable --schedule @yearly --keep last=1 >"$LAB_TMP/key")
must "the first run ends" eventually 120 offsite_is_idle
check "  and has the folder" is one offsite get "$PWD/out:/1" -
must "the volume is restored" eval "admin 'rm /keys/1' && offsite restore site_keys"
check "  with its file" is one admin 'cat /keys/1 && rm /keys/1'
sed -i "s,'/notes','notes:/notes'," compose.yaml
must "a named volume replaces an anonymous one" sb 1 compose up --wait
check "a run names the emptied volume" has 'warning: volume site_keys had files' run_aloud
check "  and keeps the last backup of the replaced one" has anonymous sb 1 offsite ls --format '{{.Names}}' site

must "two read-only folders lose their disks" x 1 umount $TOP/photos $TOP/films
must "  a row is written" sb 1 service exec site_web sh -c 'echo new >/rows/1'
check "  the run fails" exits 1 offsite run --prune
check "  health warns" has '^warning .*films/old and 1 more were last saved .*its disk is absent' sb 1 health
check "  the last backup has its files" is cat offsite get $TOP/photos:/1 -
check "  also below the mount point" is cat offsite get $TOP/films/old:/1 -
check "  and the volume beside them was saved" is new offsite get site_rows:/1 -

must "a written folder and a volume lose theirs instead" eval "plug photos && plug films && x 1 umount $TOP/mail $TOP/scans"
check "  the run fails" exits 1 offsite run --prune
check "  health warns" has '^warning .*/mail' sb 1 health
check "  the last backup has its files" is one offsite get $TOP/mail:/1 -
check "  also the volume's" is one offsite get site_scans:/1 -
must "the disks return" eval 'plug mail && plug scans'
check "  and a run is whole again" eventually 90 offsite run
lab_end
