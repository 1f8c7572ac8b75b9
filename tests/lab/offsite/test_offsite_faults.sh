#!/bin/bash
# Backups off site with a wrong key, a full or silent destination, damaged bytes, a full disk, power
# cuts and a slow line. The volume is on host 2, whose data folder is a small disk.
#
# FAULTS: some of "destination damage node line".
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
. "$(dirname "$0")/../restic.sh"
restic_find
export LAB_DISK_MB=160
lab_begin 2
cd "$LAB_TMP" || exit 1

STORE=$LAB_TMP/offsite/rest
sum() { inside db 'md5sum <payload'; }
rewrite() { inside db 'head -c 20000000 /dev/urandom >payload' && LIVE=$(sum); }
saved_sum() {
	local id
	id=$(sb 1 offsite ls data --format '{{.ID}}' | tail -n1)
	restic_alone rest service-db dump --no-lock "$id" /volumes/data/payload | md5sum
}
intact() {
	check "  the live data is intact" eventually 30 is "$LIVE" sum
	check "  and so is the last backup" is "$SAVED" saved_sum
}
locks() { x 0 find "$STORE/service-db/locks" -type f; }
throttle() { x 2 tc qdisc add dev eth0 root tbf rate 1mbit burst 16k latency 50ms; }
# begin ARG...: runs that `offsite` command in the background. ends REGEX: checks that it fails with
# a matching error.
begin() { offsite "$@" >said 2>&1 & CLIENT=$!; }
ends() { exits 1 wait "$CLIENT" && has "$1" cat said; }
restore_fails() { begin restore data && ends "$1"; }
power_on() { "$LAB" boot 2 && sb 2 worker --foreground=false; }

destination_faults() {
	x 0 mount -o remount,size=26m "$STORE"
	begin run
	check "a full destination" ends "volume data: h2: the destination keeps failing: Save.*50[07]"
	x 0 mount -o remount,size=300m "$STORE"
	intact

	kill -STOP "$DESTINATION_PID"
	check "a silent destination" fails "the destination does not answer" offsite_enable
	kill -CONT "$DESTINATION_PID"
	check "a short deadline" offsite_enable --deadline 20s
	kill -STOP "$DESTINATION_PID"
	begin run
	check "  ends a backup there" ends "volume data: h2: not done within 20s"
	check "  and restic with it" eventually 20 is "" d 2 ps -aq --filter label=swarmbox.job
	kill -CONT "$DESTINATION_PID"
	check "a long one again" offsite_enable --deadline 1h
	intact

	check "another swarm's repository" x 0 env RESTIC_PASSWORD=other "$RESTIC" init --no-cache -r "$STORE/other/state"
	DESTINATION=$DESTINATION/other check "  has another key" fails "the key does not open" offsite_enable
}

damage_faults() {
	x 0 cp "$PACK" pack
	x 0 dd if=/dev/zero "of=$PACK" bs=1 seek=100000 count=8 conv=notrunc status=none
	check "damaged bytes end a restore" restore_fails "verification failed"
	check "  before it changes anything" is "$LIVE" sum
	check "reading back finds them" fails "service-db: .*repository contains errors" offsite run --read-all
	x 0 cp pack "$PACK"
	check "with the right bytes, all is well" offsite run --read-all
	SAVED=$LIVE
	check "the next content" rewrite
}

node_faults() {
	local shadow=/var/lib/docker/volumes/data/_data.backup
	x 2 mount -t tmpfs -o size=10m,mode=700 small "$shadow"
	check "a full disk ends a backup" fails "h2: .*disk is too full.*swarmbox.backup=live" offsite run
	check "  which gives the room back" is "" x 2 ls "$shadow"
	x 2 umount "$shadow"
	x 2 fallocate -l "$(($(x 2 df -m --output=avail /var/lib/swarmbox | tail -n1) - 15))M" /var/lib/swarmbox/copies/ballast
	check "a full disk ends a restore" restore_fails "h2: .*disk is almost full"
	check "  which gives the room back" eventually 10 is "" staged 2
	x 2 rm /var/lib/swarmbox/copies/ballast
	intact

	throttle
	begin run
	check "a slow backup shows its progress" eventually 20 has "[0-9]+ of 20 MB" sb 1 offsite status
	check "  and its container no secret" not has "s3same|SWMKEY" d 2 inspect "$(d 2 ps -q --filter label=swarmbox.job)"
	"$LAB" crash 2
	check "a power cut ends it" ends "volume data: h2 is down"
	check "  and leaves a lock" has . locks
	check "the host returns" power_on
	intact
	check "the next backup is read back" offsite run --read-all
	check "  and the lock is gone" is "" locks
	SAVED=$LIVE

	check "newer content" rewrite
	x 0 tc qdisc add dev v2 root tbf rate 1mbit burst 16k latency 50ms
	begin restore data
	check "a slow restore shows its progress" eventually 20 has "[0-9]+ of 20 MB" sb 1 offsite status
	"$LAB" crash 2
	check "a power cut ends it" ends "h2 is down"
	check "the host returns" power_on
	intact
	check "the restore can be run again" offsite restore data
	check "  and the task has the saved content" eventually 30 is "$SAVED" sum
	check "nothing is left" eventually 20 is "" eval 'staged 2; d 2 ps -aq --filter label=swarmbox.job'
}

uploads() { x 2 ss -Htn state established dport = :8000 | awk '$2 > 0' | wc -l; }
reset_uploads() { eventually 20 is 2 uploads && has :8000 x 2 ss -HKtn state established dport = :8000; }

# After the connections are reset, the upload of the packs takes a minute, in which restic shows no
# progress.
line_faults() {
	local i
	check "content for a slow line" rewrite
	x 2 tc qdisc replace dev eth0 root tbf rate 2mbit burst 20k latency 200ms
	begin run
	for i in 1 2 3 4; do check "reset $i of both connections" reset_uploads; done
	check "the backup succeeds" wait "$CLIENT" || cat said
	x 2 tc qdisc del dev eth0 root
	SAVED=$LIVE
	intact
}

mkdir -p "$STORE" && x 0 mount -t tmpfs -o size=300m store "$STORE"
rest_start 0
check "restic's image" restic_image 1 2
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a service" sb 1 service create -q --name db --constraint node.hostname==h2 --restart-delay 0s \
	--label swarmbox.backup.exclude=image --mount source=data,target=/data lab/box
check "its content" rewrite
check "backups are on" offsite_enable --keep last=9 || lab_end
check "the first backup" eventually 30 offsite_is_idle || lab_end
SAVED=$LIVE PACK=$(x 0 find "$STORE/service-db/data" -size +2M -print -quit)
check "new content" rewrite
for kind in ${FAULTS:-destination damage node line}; do "${kind}_faults"; done
lab_end
