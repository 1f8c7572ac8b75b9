#!/bin/bash
# Cases in which restic succeeds, although a backup is torn, in the wrong place, half deleted or unreadable.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restic.sh"
restic_find
lab_begin 1
cd "$LAB_TMP" || exit 1

turn_on() { (umask 077 && offsite_enable --keep last=1 >key); }
recover() { sb 1 offsite recover -y --key-file key --advertise-addr "$(address 1)" "$@" "$DESTINATION"; }
last_state() { echo "$DESTINATION/state/snapshots/$(sb 1 offsite ls state --format '{{.ID}}' | tail -n1)"*; }
has_one_moment() {
	restic_alone folder service-db dump latest --path "/folders$PWD/single" "/folders$PWD/single" >saved || return
	has '^[01]$' echo $(($(head -c 8 saved) - $(tail -c 8 saved)))
}

folder_start
head -c 30000000 /dev/urandom >single
check "restic's image" restic_image 1
check "init" sb 1 init --advertise-addr "$(address 1)"
# shellcheck disable=SC2016 # the task's shell expands them
check "a task counts at both ends of a single file" sb 1 service create -q --name db --stop-grace-period 0s \
	--mount "type=bind,source=$PWD/single,target=/single" --label swarmbox.backup.include=/single \
	--container-label swarmbox.volume.keep=true lab/box sh -c \
	'while i=$((i + 1)); do printf %8d $i 1<>/single; printf %8d $i >>/single; usleep 3000; done'
check "backups are on" turn_on || lab_end
check "the first run ends" eventually 90 offsite_is_idle || lab_end
check "the next one takes its place" offsite run
check "  and frees its room" has 'to delete: +0 blobs' restic_alone folder state prune --dry-run
check "it has the file of one moment" has_one_moment
check "  and the image" has ' image ' sb 1 offsite ls

listed=$(sb 1 offsite ls)
x 1 mount -t tmpfs empty "$DESTINATION"
check "an empty mount point is no destination" exits 1 offsite run
check "  as health says" has "mount the destination there" sb 1 health
check "  and gets no data" is "" x 1 ls "$DESTINATION"
check "  and the earlier backups stay listed" is "$listed" sb 1 offsite ls
x 1 umount "$DESTINATION"

# restic has no CAP_FOWNER, so a sticky folder protects another user's file.
first=$(last_state)
x 1 chown 70 "$first" "${first%/*}" && x 1 chmod +t "${first%/*}"
check "a snapshot that cannot be deleted is named" fails "state: .*refuses to delete" offsite run
check "  and keeps its data" restic_alone folder state check

last=$(last_state) place=$DESTINATION
sftp_start 0
check "another destination" offsite_enable
check "  gets a backup" eventually 90 offsite_is_idle
x 0 rm -r "$LAB_TMP"/offsite/sftp/state
check "  and is not begun anew when it has lost it" fails "has no repository state" offsite run
DESTINATION=$place

check "the host is wiped" host_clean 1
restic_image 1 >/dev/null
x 1 truncate -s 100 "$last"
check "a recovery does not pass over a damaged backup" fails "1 of 2 backups cannot be read" recover
rm single
check "  unless it is given a time" recover --at 0s
check "  and then the task runs" eventually 30 sb 1 service exec db test -s /single
check "another time comes too late" fails "was already recovered without that --at" recover --at 2020-01-01
lab_end
