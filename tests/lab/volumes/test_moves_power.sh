#!/bin/bash
# Either end of a move loses power at each of its steps. The volumes lie on disks that then lose what
# was not synced.
# shellcheck disable=SC2016 # scripts for the hosts' and tasks' shells
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
export LAB_DISK_MB=512
lab_begin 3
DISK=/var/lib/swarmbox

sums() { inside db 'md5sum * | md5sum'; }
home() { sb 1 service ps -f desired-state=running --format '{{.Node}}' db | tr -d h; }
# halt_at I PATTERN: stops host I's processes as soon as such a file is on its disk.
halt_at() {
	x "$1" timeout 120 python3 -c 'import glob, sys, time
while not glob.glob(sys.argv[1]):
    time.sleep(0.002)' "$DISK/$2" && sb_signal "$1" STOP .
}

# cut_during source|target PATTERN: moves the volume, and cuts the power of that end of the move as
# soon as a file that matches PATTERN is on its disk.
cut_during() {
	local from to victim sums mover
	from=$(home) to=$((5 - from))
	[ "$1" = source ] && victim=$from || victim=$to
	check "new files" inside db 'for i in $(seq 200); do head -c 150000 /dev/urandom >$i; done; sync -f .'
	sums=$(sums)
	x "$to" sh -c "rm -rf $DISK/copies/* $DISK/disk/data.*"
	(sleep 1 && sb 1 volume move -q data "h$to" &>"$LAB_TMP/said") &
	mover=$!
	check "the $1 loses power at $2" halt_at "$to" "$2"
	"$LAB" crash "$victim"
	[ "$1" = target ] || sb_signal "$to" CONT .
	# If the data has arrived before the cut, the move fails because the service does not run.
	wait "$mover" || check "  the move says why it has failed" \
		has "(undone|is on h$to, but service db does not run): .*is down" cat "$LAB_TMP/said"
	check "  the host returns" eval '"$LAB" boot $victim && start $victim'
	check "  both are ready" eventually 30 not has Down sb 1 node ls
	check "  the task has all files" eventually 60 is "$sums" sums
	check "  nothing remains" eventually 20 is "" x "$to" find $DISK -name '*-ready' -o -name 'move.*'
}

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do
	check "host $i joins" join $i --token "$(token 1 worker)" "$(address 1)"
	d $i volume create data >/dev/null
	x $i sh -c "cd /var/lib/docker/volumes/data && rmdir _data && mkdir -p $DISK/disk/data &&
		ln -s $DISK/disk/data _data && sync -f $DISK"
done
check "a service" sb 1 service create -q --name db --stop-signal KILL --constraint node.role==worker \
	--mount source=data,target=/data lab/box sleep 1000
for step in 'copies/*/+*' 'disk/*-ready/tree' 'disk/*-ready/manifest' 'copies/*/manifest' 'disk/data/1'; do
	[ "$step" != disk/data/1 ] || x $((5 - $(home))) rm -f $DISK/disk/data/1
	cut_during target "$step"
done
for step in 'copies/*/+*' 'disk/*-ready/manifest'; do cut_during source "$step"; done
SUMS=$(sums)
check "then a move succeeds" sb 1 volume move data "h$((5 - $(home)))"
check "  with all files" eventually 10 is "$SUMS" sums
lab_end
