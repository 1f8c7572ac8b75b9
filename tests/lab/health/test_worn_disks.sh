#!/bin/bash
# Disks that are full, out of inodes, read-only or failed, and the limits of tasks' logs.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
DISK=/var/lib/docker

create() { sb 1 service create -q --no-resolve-image --stop-grace-period 0s --update-monitor 1ms --name "$@" lab/box; }
is_unfit() { has '"SwarmboxUnfitDisk": true' sb 1 node inspect h2; }
nodes_of() { sb 1 service ps --format '{{.Node}}' "$1" | sort | xargs; }
writes() { awk '{print $5, $16}' "/sys/dev/block/$(x 2 mountpoint -d $DISK)/stat"; }
log_of() { d 1 inspect -f '{{.HostConfig.LogConfig}}' "$(d 1 ps -q --filter "name=^$1")"; }
# avoided SERVICE TEXT: checks that `health` reports h2's disk with TEXT, and that a new service
# avoids h2.
avoided() {
	check "  health says so" eventually 10 has "critical +node h2: its disk with $DISK $2" sb 1 health
	check "  the managers know it" eventually 5 is_unfit
	check "  a new service" create "$1" --replicas 2
	check "  never tries that node" is "h1 h1" nodes_of "$1"
	sb 1 service rm "$1" >/dev/null
}
recovered() {
	check "  with room, the node is fit" eventually 10 not is_unfit
	check "  and health is silent" eventually 10 not has disk sb 1 health
}

truncate -s 80M "$LAB_TMP/disk" && mkfs.ext4 -q -N 3000 -E lazy_itable_init=0 "$LAB_TMP/disk"
# Without this mount, the faults below would hit the machine's own disk.
"$LAB" stop 2 && "$LAB" mount 2 "$LAB_TMP/disk" $DISK && "$LAB" start 2 && "$LAB" image || exit 1
check "init" sb 1 init
check "join" join 2 --token "$(token 1 worker)" "$(address 1)"

check "a disk fills" fails "No space" x 2 cp /dev/zero $DISK/fill
avoided full "is full"
x 2 rm $DISK/fill
recovered
x 2 sync -f $DISK
check "an idle disk gets no write or flush" always 11 is "$(writes)" writes
check "its inodes run out" has "No space" x 2 sh -c "mkdir $DISK/many; cd $DISK/many; seq 3000 | xargs touch"
avoided inodes "has too many files"
x 2 rm -r $DISK/many
recovered
check "a service" create both --replicas 2
check "  uses the node again" is "h1 h2" nodes_of both
check "the kernel gives the disk up" x 2 mount -o remount,abort $DISK
avoided aborted "(is read-only|has failed)"
check "the volumes have a read-only mount" x 2 mount -t tmpfs -o ro none $DISK/volumes
check "  health says so" eventually 10 has "its disk with $DISK/volumes is read-only" sb 1 health
check "the file system shuts down, as XFS does" x 2 python3 -c "import fcntl, os
fcntl.ioctl(os.open('$DISK', 0), 0x8004587d, (2).to_bytes(4, 'little'))  # EXT4_IOC_SHUTDOWN"
check "  health says so" eventually 10 has "its disk with $DISK has failed" sb 1 health

check "a log has a limit" is "{json-file map[max-file:3 max-size:10m]}" log_of both
check "a service with its own" create own --log-driver json-file --log-opt max-size=1m
check "  keeps that" is "{json-file map[max-size:1m]}" log_of own
check "one with another option" create tagged --log-driver json-file --log-opt tag=a
check "  gets both" is "{json-file map[max-file:3 max-size:10m tag:a]}" log_of tagged
check "another driver" create other --log-driver local
check "  gets none" is "{local map[]}" log_of other
check "the limit is turned off" sb 1 swarm update --limit-logs=false
check "a service" create endless
check "  the doctor names only its log" is "log of service endless" eval 'sb 1 doctor | grep -o "log of service [a-z]*"'
check "the doctor's remedy" eval 'sb 1 swarm update --limit-logs && sb 1 service update -q --force endless'
check "  limits it" has max-size:10m log_of endless
sb 1 service rm both own tagged other endless >/dev/null
echo '{"log-opts": {"max-size": "200m"}}' >"$("$LAB" dir 1)/etc-docker/daemon.json"
"$LAB" stop 1 && "$LAB" start 1
check "an engine with its own limit" create engines --constraint node.hostname==h1
check "  keeps that" is "{json-file map[max-size:200m]}" log_of engines
lab_end
