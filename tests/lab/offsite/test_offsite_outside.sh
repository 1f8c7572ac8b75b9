#!/bin/bash
# A backup has a project's folders outside its checkout, but not the host's paths, nor the unused variables
# of .env. A folder without room for its capture is read live, and fails the run until a label accepts that.
# Its restore needs room only on its own disk.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 1

must() {
	check "$@" && return
	{ cat "$SAID"; sb 1 health; sb 1 offsite status; } 2>&1 | sed 's/^/      /'
	lab_end
}
said() { "$@" >"$SAID" 2>&1; }
in_web() { sb 1 service exec shop_web sh -c "$1"; }
is_saved() { offsite get "$MEDIA:/$1" - | x 1 cmp - "$MEDIA/$1"; }
beside_media() { x 1 ls "${MEDIA%/*}" | sed 's/-[0-9]*$//' | xargs; }
pooled_files() { x 1 find "$COPIES" -path '*/pool/*' -size +1000k | wc -l; }
SAID=$LAB_TMP/said MEDIA=/run/media/films LIBRARY=$LAB_TMP/library COPIES=/var/lib/swarmbox/copies

mkdir -p "$LAB_TMP/shop" "$LIBRARY" && cd "$LAB_TMP/shop" || exit
echo book >"$LIBRARY/book"
cat >.env <<'END'
# the shop
BASE=lab
CLOUD_TOKEN="s3same
second line"
IMAGE=$BASE/box
END
mkdir parts && printf 'PART_TOKEN=s3same\nNAME=spare\n' >parts/.env
# shellcheck disable=SC2016 # the variable is Compose's
echo 'volumes: {spare: {name: $NAME}}' >parts/spare.yaml
echo 'volumes: {near: }' >near.yaml
cat >compose.yaml <<END
include: [near.yaml, parts/spare.yaml]
services:
  web:
    image: \$IMAGE
    command: sleep 999
    stop_signal: KILL
    volumes: ['db:/db', '$MEDIA:/media', '/usr/bin/tr:/host/tr']
    labels: {swarmbox.backup.exclude: image}
volumes: {db: }
END
folder_start
must "restic" restic_image 1
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "  with 60 MB for captures" x 1 mount --mkdir -t tmpfs -o size=60m,mode=700 small $COPIES
must "a folder of the host" x 1 sh -c "mkdir -p $MEDIA && head -c 3000000 /dev/urandom >$MEDIA/film"
must "a project" sb 1 compose up --wait
must "  has a row" in_web 'echo one >/db/rows'
must "backups are turned on" said offsite_enable --schedule @yearly
check "  which names the folder with its size" grep -E "^Backups include $MEDIA \(3(\.[0-9]+)?MB on h1\)" "$SAID"
must "the first run ends" eventually 120 offsite_is_idle
check "  and has the folder" is_saved film
check "  from a capture" is 1 pooled_files
check "  but not the host's program" not has /usr/bin/tr sb 1 offsite ls
check "the project's files return" offsite get --stack shop ../fetched
check "  without the unused variable" not grep -E 's3same|second' ../fetched/.env
check "  but with the others" is $'BASE=lab\nIMAGE=$BASE/box' grep -v '^#' ../fetched/.env
check "  as of an included project" is NAME=spare grep -v '^#' ../fetched/parts/.env

sed -i "s,'db:/db',&\, '../library:/library'," compose.yaml
must "an up adds a folder" said sb 1 compose up -d
check "  and names only that" is "Backups include $LIBRARY (4.0kB on h1)" grep -o '^Backups include [^,]*' "$SAID"

x 1 sh -c "yes | head -c 70000000 >$MEDIA/series"
must "the first folder outgrows the room" eventually 30 eval "in_web 'ls /library && echo two >/db/rows'"
check "  the run fails" exits 1 said sb 1 offsite run
check "  names the label" grep "folder $MEDIA: it was read live.*swarmbox.backup.live=" "$SAID"
check "  and is not called complete" not grep complete "$SAID"
check "  health warns" has "^warning .*$MEDIA .*read live" sb 1 health
check "  the folder takes no room" is 0 pooled_files
check "  the volume is saved" is two offsite get shop_db:/rows -
check "  as is the other folder" is book offsite get "$LIBRARY:/book" -
must "  with room to fetch it" x 1 mount -o remount,size=300m $COPIES
check "  the folder proves to be saved" is_saved series
must "  and the room shrinks again" eventually 30 x 1 mount -o remount,size=60m $COPIES

sed -i 's,exclude: image,&\, swarmbox.backup.live: /media,' compose.yaml
must "a label accepts that" sb 1 compose up --wait
check "  and the run is complete" has 'The backup is complete' sb 1 offsite run
check "  without a warning" not has '^warning .*(backup|saved)' sb 1 health

check "verify tries the service" said sb 1 offsite verify
check "  without fetching that folder" grep "folder $MEDIA was not fetched" "$SAID"
must "the folder is damaged" x 1 sh -c "chown 33 $MEDIA && echo cut >$MEDIA/series"
must "  and restored, although it is larger than that room" offsite restore --stack shop --yes
check "  with its files" is "70000000" in_web 'wc -c </media/series'
check "  and its owner" is 0 x 1 stat -c %u $MEDIA
check "  only the former content lies beside it" is "films films.before" beside_media
must "its own disk is too small for a second copy" x 1 sh -c "mount --mkdir -t tmpfs -o size=100m disk /run/disk &&
	cp -a $MEDIA /run/disk && mount --bind /run/disk ${MEDIA%/*}"
check "  a restore fails" has "$MEDIA was not restored.*folder's disk is almost full" offsite restore $MEDIA
check "  and leaves nothing there" eventually 30 is films beside_media
lab_end
