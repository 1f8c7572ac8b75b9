#!/bin/bash
# Two swarms with one key and one bucket: a drill, its takeover, the way back, and a recovery from an
# older run while the original lives. Then a swarm and its drill that 0.7 has made.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$(dirname "$0")/../restic.sh"
restic_find
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
lab_begin 2
cd "$LAB_TMP" || exit 1

says_yes=1 # 0.7 asks nothing, and lacks that option
old() { says_yes='' SWARMBOX=$OLD "$@"; }
upgrade() { sb_kill "$1" && start "$1" && eventually 30 has "Level: $NEW_LEVEL" sb "$1" info; }
turn_on() { (umask 077 && offsite_enable --schedule @yearly --keep last=2 >key); }
recover() {
	sb 2 offsite recover ${says_yes:+-y} --key-file key --credentials "$CREDENTIALS" --advertise-addr "$(address 2)" \
		"$@" "$DESTINATION"
}
write() { sb "$1" service exec db sh -c "echo $2 >/data/text"; }
holds() { eventually 30 is "$2" sb "$1" service exec db cat /data/text; }
writer() { sb "$1" offsite status 2>&1 | awk '$1 == "Writer:" { print $2 }'; }
take_over() { sb "$1" offsite enable -q --take-over && eventually 120 offsite_is_idle "$1"; }
bucket() { x 0 find "$LAB_TMP/offsite/s3/bucket" -type f | sort; }
deleted() { bucket | comm -23 before -; }

check "restic's image" restic_image 1 2
check "a bucket" s3_start 0
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a volume and an image" sb 1 service create -q --name db --stop-signal KILL \
	--mount source=data,target=/data lab/box sleep 1000
write 1 first
check "backups are on" turn_on || lab_end
check "  the first run ends" eventually 120 offsite_is_idle || lab_end
bucket >before

check "a drill" recover --drill || lab_end
check "  has the data" holds 2 first
check "  status names it" has 'is a drill.*offsite enable NEW-DESTINATION' sb 2 offsite status
check "  and health" has 'is a drill' sb 2 health
check "  run refuses" fails 'is a drill' sb 2 offsite run
check "  and enable" fails 'is a drill' sb 2 offsite enable
check "  also in another spelling" fails 'is a drill' sb 2 offsite enable -q --credentials "$CREDENTIALS" "$DESTINATION/"
check "  the bucket is unchanged" is "$(<before)" bucket
write 2 copy
check "the drill takes over" take_over 2
check "  is unsealed" sb 2 offsite unseal --yes
check "  and is well" has '^All is well' sb 2 health

bucket >before
write 1 second
check "the original finds the copy" fails "another swarm .$(writer 2)" offsite run
check "  and warns" has '^warning .*another swarm' sb 1 health
check "the copy finds the original" fails "another swarm .$(writer 1)" sb 2 offsite run -q
check "  neither has deleted a file" is "" deleted
check "the list tells them apart" is "$(printf '%s\n' "$(writer 1)" "$(writer 2)" "$(writer 1)" "$(writer 2)")" \
	recover --list --format '{{.Writer}}'
check "  also unasked" has "Z +$(writer 2)" recover --list
second=$(recover --list --writer "$(writer 1)" | tail -n1)
check "the copy is wiped" host_clean 2
restic_image 2 >/dev/null
check "a recovery does not guess" fails 'choose one with --writer' recover

write 1 third
check "the original takes the bucket back" take_over 1
check "  is well" has '^All is well' sb 1 health
check "  and prunes again" has /state/snapshots/ deleted

check "a recovery from an older run, without --drill" has 'takes the destination over' \
	recover --writer "$(writer 1)" --at "$second"
check "  has the original's data and image" holds 2 second
check "  and has taken over" sb 2 offsite run -q
check "  a run that keeps only itself" eval 'sb 2 offsite enable --keep last=1 && sb 2 offsite run -q'
check "  spares the one that the swarm has come from" has "${second:?}" recover --list
bucket >before
check "the original notices that" fails "another swarm .$(writer 2)" offsite run
check "  deletes nothing" is "" deleted
write 1 lost
check "  and restores its own data" offsite restore data
check "  of its last run" holds 1 third

check "both hosts are wiped" eval 'host_clean 1 && host_clean 2 && restic_image_for_upgrade 1 2'
DESTINATION=$DESTINATION/old
check "a swarm of 0.7" old sb 1 init --advertise-addr "$(address 1)"
check "  saves" old turn_on
check "  its state" eventually 120 offsite_is_idle
check "a drill of 0.7" old recover --drill
check "  is upgraded" upgrade 2
check "  and is still a drill" fails 'is a drill' sb 2 offsite enable
check "  it may have a destination of its own" sb 2 offsite enable --credentials "$CREDENTIALS" "$DESTINATION-drill"
check "  and saves there" eventually 120 offsite_is_idle 2
check "  but cannot go back" fails 'of another swarm' sb 2 offsite enable -q --credentials "$CREDENTIALS" "$DESTINATION"
check "the original is upgraded" upgrade 1
check "  and still owns its destination" offsite run
check "  whose list still has bare times" is "$(sb 1 offsite ls state --format '{{.Time}}')" \
	eval 'recover --list 2>/dev/null'
lab_end
