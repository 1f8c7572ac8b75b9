#!/bin/bash
# What a node backs up and restores: each kind of destination and of file, consistent snapshots,
# reflinks, live files and dumps.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
. "$(dirname "$0")/../restic.sh"
restic_find
lab_begin 1
cd "$LAB_TMP" || exit 1

# describe FOLDER: prints a checksum of everything that a backup must preserve.
describe() { tar -C "$1" --sort=name --xattrs --xattrs-include='*' --pax-option=delete=atime,delete=ctime -cf - odd | md5sum; }
label() { sb 1 service update -d --label-add "swarmbox.backup$1" db; }
free_mb() { x 1 sync -f "$VOLUMES" && x 1 df -m --output=avail "$VOLUMES" | tail -n1; }
has_one_moment() {
	rm -rf alone && restic_alone s3/bucket service-db restore latest --path /volumes/data --target alone || return
	local ahead=$(($(wc -c <alone/volumes/data/count) - $(wc -c <alone/volumes/log/count)))
	echo "$ahead bytes ahead"
	[[ -s alone/volumes/log/count && $ahead == [01] ]]
}
fill() (
	set -e
	mkdir -p "$1/odd/empty" && cd "$1/odd"
	head -c 30000000 /dev/urandom >large
	echo text >$'line\nbreak \xff*'
	truncate -s 40M sparse
	echo linked >first && ln first second && ln -s /nowhere link && mkfifo pipe
	chown 70:71 first .. && chmod 4750 first && chmod 710 ..
	python3 -c 'import os; os.setxattr("large", "user.note", b"kept")'
)

VOLUMES=$(d 1 info -f '{{.DockerRootDir}}')/volumes
has_reflinks=
if truncate -s 1G btrfs && mkfs.btrfs -q btrfs >/dev/null && "$LAB" mount 1 btrfs "$VOLUMES"; then
	has_reflinks=yes
else
	skip "reflinks" "this machine cannot mount btrfs"
fi
check "init" sb 1 init
s3_start 0
check "restic's image is named if it cannot be pulled" fails "lab.invalid/restic cannot be pulled" \
	offsite_enable --image lab.invalid/restic
check "restic's image" restic_image 1

for kind in sftp rest folder s3; do
	[ $kind = s3 ] || ${kind}_start 0
	[ $kind != s3 ] || DESTINATION=s3:http://$("$LAB" ip 0):9000/bucket CREDENTIALS=$LAB_TMP/s3.credentials
	if [ -n "$CREDENTIALS" ]; then
		sed 's/s3same/wrong/; s/:2222/:1/' "$CREDENTIALS" >wrong
		CREDENTIALS=wrong check "$kind: wrong credentials" fails "[Ss]ignature|Denied|401|[Hh]ost key" offsite_enable
	fi
	check "$kind: backups are on" offsite_enable || lab_end
	check "$kind: the state is saved" eventually 30 offsite_is_idle
	check "$kind: restic alone finds it" has /state/swarm restic_alone "${kind/s3/s3/bucket}" state ls latest
done

mkdir -p "site [1]" && echo page >"site [1]/index" && echo one >single
check "a service with two volumes, a folder and a file" sb 1 service create -q --name db --stop-grace-period 0s \
	--mount source=data,target=/data --mount source=log,target=/log --container-label swarmbox.volume.keep=true \
	--mount "type=bind,source=$PWD/site [1],target=/site" --mount "type=bind,source=$PWD/single,target=/single" \
	--label swarmbox.backup.include=/site,/single --label swarmbox.backup.exclude=image lab/box sh -c \
	': >/data/count; : >/log/count; while :; do printf x >>/data/count; printf x >>/log/count; usleep 3000; done'
DATA=$(volume_folder 1 data)
check "files of all kinds" fill "$DATA"
free_before=$(free_mb)
check "a backup under writes" offsite run || lab_end
check "restic alone has both volumes at one moment" has_one_moment
check "  and all about their files" is "$(describe "$DATA")" describe alone/volumes/data
[ -z "$has_reflinks" ] || check "reflinks take no room" test $((free_before - $(free_mb))) -lt 10
check "no secret is on the node's disk" is "" holders 1 -F s3-s3same /var/lib/swarmbox "${VOLUMES%/*}/containers"

check "changes, one of which keeps size and time" inside db 'cd odd; touch -r first /tmp/t; echo LINKED >first
	touch -r /tmp/t first; truncate -s 1000001 large; mv large empty; rm pipe'
SAVED=$(describe "$DATA")
check "the next backup" offsite run
check "a mistake" inside db 'rm -r odd /site/index; echo two >/single'
for inner in "data:$VOLUMES/data/_data/disk" "$PWD/site [1]:$PWD/site [1]/disk"; do
	check "a disk inside" x 1 mount --mkdir -t tmpfs none "${inner#*:}"
	check "a restore refuses a mount inside" has "disk is a mount point inside" offsite restore "${inner%%:*}"
	check "  which stays in its place" x 1 umount "${inner#*:}"
	x 1 rmdir "${inner#*:}"
done
for name in data "$PWD/site [1]" "$PWD/single"; do check "${name##*/} is restored" offsite restore "$name"; done
check "with all about its files" is "$SAVED" describe "$DATA"
check "  and about its own folder" is "70:71 710" stat -c '%u:%g %a' "$DATA"
check "the task has the folder and the file" eventually 20 is $'page\none' inside db 'cat /site/index /single'

check "live files" label =live
check "  are saved" offsite run
check "  and need no room" not test -e "$DATA.backup"
check "  and come back under a new name" offsite restore data --as again
check "  whole" is "$SAVED" describe "$(volume_folder 1 again)"

check "a dump" label '.dump=cat /data/odd/empty/large'
check "  with a command that loads it" label '.load=tee /data/loaded'
check "  is saved" offsite run
label '.dump=(echo half; echo no such >&2; echo table >&2; exit 3) | gzip' >/dev/null
check "a dump that breaks off is a failure" fails "status 3: no such table" offsite run
label '.dump=true' >/dev/null
check "as is an empty one" fails "dump is empty" offsite run
dumped=$(inside db 'md5sum <odd/empty/large')
check "the good one is loaded" offsite restore --from dump db
check "  whole" is "$dumped" inside db 'md5sum <loaded'
check "  into a volume that began empty" is "count loaded" inside db 'ls | xargs'
check "no container is left" eventually 20 is "" d 1 ps -aq --filter label=swarmbox.job
lab_end
