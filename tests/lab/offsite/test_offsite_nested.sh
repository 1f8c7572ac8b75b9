#!/bin/bash
# A restore replaces a folder in which another project has its data, and both projects run afterwards.
# A link in the checkout may lead to a folder that others use, so that counts as outside the project.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 1

must() {
	check "$@" && return
	{ sb 1 health; sb 1 volume ls; } 2>&1 | sed 's/^/      /'
	lab_end
}
SRV=/run/media/srv
said() { "$@" 2>&1; }
inside() { sb 1 service exec "$1_app" sh -c "$2"; }
# deploy PROJECT MOUNTS [VOLUMES]: deploys a project whose one service has these mounts.
deploy() {
	mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" || return
	echo "services:
  app: {image: lab/box, command: sleep 9999, stop_signal: KILL, restart: always, volumes: [$2],
        labels: {swarmbox.backup.exclude: image}}
volumes: {${3:-}}" >compose.yaml
	sb 1 compose up --wait
}

mkdir -p "$LAB_TMP"/{shop,disk/{media/{inbox,scans},films}} && ln -s $SRV/films "$LAB_TMP/shop/films" || exit
folder_start
must "restic" restic_image 1
must "a disk" x 1 sh -c "mkdir -p $SRV && mount --bind $LAB_TMP/disk $SRV"
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a project" deploy shop "$SRV/media:/media, ./films:/films, ./own:/own, own:/volume" "own: {}"
must "  and one with folders in the first's" deploy wiki "$SRV/media/inbox:/inbox, scans:/scans" \
	"scans: {driver_opts: {type: none, o: bind, device: $SRV/media/scans}}"
must "  each has a file, except the inbox" inside shop 'echo saved | tee /media/scans/text /films/text /own/text'
check "enable names the link's target" has "^Backups include $SRV/films \(" said offsite_enable --schedule @yearly
must "the first run ends" eventually 120 offsite_is_idle

must "newer files" inside shop 'echo newer | tee /media/inbox/text /media/scans/text /films/text /own/text'
check "a restore asks about the link's target" has "folder $SRV/films is outside" said offsite restore --stack shop
must "--skip-shared" offsite restore --stack shop --skip-shared
check "  leaves it" is $'newer\nsaved' inside shop 'cat /films/text /own/text'
must "the outer folder is restored" offsite restore --stack shop --yes
check "  the other project has the saved files" is saved inside wiki 'ls /inbox && cat /scans/text'
check "  and writes to the folder" eval "inside wiki 'echo last >/inbox/text' && is last x 1 cat $SRV/media/inbox/text"
check "  all is well" eventually 30 has '^All is well' sb 1 health
lab_end
