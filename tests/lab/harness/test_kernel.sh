#!/bin/bash
# What the lab needs of the kernel: cgroups of either version, and loop devices. It runs no swarmbox.
# test_cgroup2.sh repeats it on a machine that has only cgroup v2.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
export LAB_DISK_MB=32
lab_begin 1
DISK=$("$LAB" dir 1)/disk PAUSED=

# limits: what a container with limits finds in its cgroups, of version 2 or 1.
limits() {
	# shellcheck disable=SC2016 # the container's shell
	x 1 docker run --rm --network none --memory 32m --pids-limit 20 --cpus 0.5 --cpuset-cpus 0 lab/box sh -c \
		'cd /sys/fs/cgroup; for f in memory.max memory/memory.limit_in_bytes pids.max pids/pids.max \
			cpu.max cpu/cpu.cfs_quota_us cpuset.cpus cpuset/cpuset.cpus; do
			[ ! -e $f ] || cut -d " " -f 1 $f; done' 2>"$LAB_TMP/warnings" | xargs
}
LIMITS="$((32 << 20)) 20 50000 0"

# pause_one OPTION...: host 1 gets a paused container. PAUSED is its folder in this machine's /proc.
pause_one() {
	local id
	id=$(x 1 docker run -d "$@" lab/box sleep 9999) && x 1 docker pause "$id" || return
	PAUSED=$(grep -ls "$id" /proc/[0-9]*/cgroup) # it fails if any process ends meanwhile
	PAUSED=${PAUSED%/*}
	[ -d "$PAUSED" ]
}
# ends_all COMMAND...: checks that this command of the lab prints nothing, does not wait for one of
# the lab's timeouts, and kills the paused container.
ends_all() { is "" timeout 100 "$LAB" "$@" && [ -n "$PAUSED" ] && [ ! -e "$PAUSED" ]; }

# writes_take SECONDS: with 2 writes a second, 10 writes to host 1's disk take at least that long.
writes_take() {
	local began
	rm -f "$LAB_TMP"/{ready,go}
	# shellcheck disable=SC2016 # the host's shell
	x 1 sh -c ': >"$0/ready"; until [ -e "$0/go" ]; do sleep 0.1; done
		dd if=/dev/zero of=/var/lib/swarmbox/file bs=4k count=10 oflag=direct' "$LAB_TMP" &
	eventually 5 test -e "$LAB_TMP/ready" && "$LAB" slow 1 2
	local status=$?
	began=$SECONDS
	: >"$LAB_TMP/go"
	wait $! && [ "$status" = 0 ] && [ $((SECONDS - began)) -ge "$1" ]
}
disk_limits() {
	local v2=/sys/fs/cgroup/$LAB_NAME/h1/sys/io.max v1=/sys/fs/cgroup/blkio/$LAB_NAME/h1/sys/blkio.throttle.write_iops_device
	if [ -e "$v2" ]; then wc -l <"$v2"; else wc -l <"$v1"; fi
}

# without_loop_devices CMD...: CMD gets a /dev of its own, as in a container that has started without them.
without_loop_devices() {
	# shellcheck disable=SC2016 # the inner shell
	unshare -m --propagation unchanged bash -ec 'mount --make-rprivate /dev; mount -t tmpfs lab-dev /dev/shm
		cp -a /dev/{null,zero,full,random,urandom,tty,fd} /dev/shm; mount --bind /dev/shm /dev; exec "$@"' - "$@"
}
source_of() { x 1 findmnt -no SOURCE "$1"; }

check "a disk can be slow before any container has run" writes_take 3
check "  by one limit" is 1 disk_limits
check "  and fast again" "$LAB" slow 1 0
check "  without a limit" is 0 disk_limits
check "a container gets its limits" is "$LIMITS" limits

check "a container is paused, in the host's network" pause_one --network host
check "  the disk's speed is set" "$LAB" slow 1 0
check "  the container stays in its cgroup" has "(^0:|freezer):/$LAB_NAME/h1/c/" cat "$PAUSED/cgroup"
check "  a power cut ends it" ends_all crash 1

cp --sparse=always "$DISK" "$LAB_TMP/disk"
dd if=/dev/zero of="$DISK" bs=64k count=1 conv=notrunc status=none
check "a host with a broken disk says so" has "^lab: cannot mount $DISK: " "$LAB" boot 1
check "  and fails" exits 1 "$LAB" boot 1
check "  and stays off" exits 125 x 1 true
cp --sparse=always "$LAB_TMP/disk" "$DISK"
mkdir "$LAB_TMP/bin"
# shellcheck disable=SC2016 # the script's arguments
printf '#!/bin/sh\n[ "$2" != proc ] && exec %s "$@"\n' "$(command -v mount)" >"$LAB_TMP/bin/mount"
chmod +x "$LAB_TMP/bin/mount"
PATH=$LAB_TMP/bin:$PATH check "any other mount that fails is named" has '^lab: failed: mount -t proc' "$LAB" boot 1
check "  and the host stays off" exits 125 x 1 true

check "a host starts without files for loop devices" without_loop_devices "$LAB" boot 1
check "  and has its disk" has '^/dev/loop[0-9]+$' source_of /var/lib/swarmbox
x 1 sh -c '[ "$(findmnt -no SOURCE /dev | tail -n 1)" = lab-dev ] && rm /dev/loop*'
check "  it loses the files again" not x 1 test -e /dev/loop-control
check "  a test mounts one more disk" "$LAB" mount 1 "$LAB_TMP/disk" /mnt
check "  which is there" has '^/dev/loop[0-9]+$' source_of /mnt
check "  what is no disk is refused" fails '^lab: cannot mount ' "$LAB" mount 1 "$LAB_TMP/bin/mount" /mnt

# The container gets a cgroup outside its host's, as Podman's containers do.
check "a container is paused, outside the host's cgroups" pause_one --network none --cgroup-parent "/$LAB_NAME/other"
check "  down ends it" ends_all down
check "  and leaves no cgroup" is "" find /sys/fs/cgroup -maxdepth 2 -ignore_readdir_race -name "$LAB_NAME"

unset LAB_DISK_MB
reboot_host() {
	local before
	before=$("$LAB" pid 1) && x 1 systemctl --no-block reboot || return
	eventually 60 has_rebooted "$before" && "$LAB" start 1
}
has_rebooted() { [ "$("$LAB" pid 1 || echo "$1")" != "$1" ]; }
LAB_INIT=systemd check "a host with systemd" lab_new 1 || lab_end
check "  reboots" reboot_host
check "  a container gets its limits" is "$LIMITS" limits
check "  and is paused" pause_one --network none
check "  down ends it" ends_all down
lab_end
