#!/bin/bash
# A volume leaves a full disk behind NAT; a full target stops no task; `volume rm` frees the copies.
# shellcheck disable=SC2016 # scripts for the hosts' and tasks' shells
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
lab_begin 3
VOLUME=/var/lib/docker/volumes/data COPIES=/var/lib/swarmbox/copies

# small_disk I FOLDER MB
small_disk() { x "$1" sh -c "mkdir -p $2 && mount -t tmpfs -o size=${3}m none $2"; }
fill_disk() { fails "No space" x "$1" sh -c "cat /dev/zero >$2/ballast"; }
sums() { inside db 'find . -type f | sort | xargs md5sum | md5sum; stat -c %h big'; }
task_id() { sb 1 service ps -q -f desired-state=running db; }
leftovers() { x "$1" find $COPIES ${VOLUME%/*} -name '*.ready' -o -name 'move.*' -o -name draft; }
says_of_copy() { has "$1" sb 1 volume inspect data; }
exported_sum() { (set -o pipefail && sb 1 volume export -q --node h2 data | tar -xO ./sub/1 | md5sum); }

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "host $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "host 2 takes no connections" x 2 "$WIRE_TABLES" -I INPUT -p tcp --dport 2377 -j DROP
check "and has small disks" eval "small_disk 2 $VOLUME 40 && small_disk 2 $COPIES 1"
d 2 volume create data >/dev/null
check "with a volume" x 2 sh -c "cd $VOLUME/_data && mkdir sub && head -c 20000000 /dev/urandom >big &&
	ln big sub/link && for i in \$(seq 3000); do echo \$i >sub/\$i; done"
check "which the swarm knows" eventually 10 has h2 sb 1 volume ls
check "a task uses it" sb 1 service create -q --name db --stop-signal KILL --constraint node.role==worker \
	--mount source=data,target=/data lab/box sleep 1000
check "both disks are full" eval "fill_disk 2 $VOLUME && fill_disk 2 $COPIES"
SUMS=$(sums) TASK=$(task_id)

for disk in $COPIES $VOLUME; do
	small_disk 3 "$disk" 10
	check "a move fails if $disk is small" has "undone: .*receiver's disk is almost full" sb 1 volume move -q data h3
	check "  the task has not stopped" is "$TASK" task_id
	check "  nothing remains" eventually 10 is "" leftovers 3
	x 3 sh -c "umount $disk && mkdir -p $VOLUME/_data"
done
check "with room at the target, it moves" sb 1 volume move data h3
check "  with all files" eventually 10 is "$SUMS" sums
check "  nothing remains" eventually 10 is "" leftovers 3
check "the idle volume on the full disk can be exported" is "$(echo 1 | md5sum)" exported_sum
check "  but not if it changes meanwhile" has "changed during the export" eval 'sb 1 volume export -q --node h2 data |
	{ head -c 1000 >/dev/null; x 2 touch $VOLUME/_data; cat >/dev/null; }'

x 2 sh -c "umount $COPIES && umount -l $VOLUME && mkdir -p $VOLUME/_data"
check "a sparse file beyond the limit" inside db 'truncate -s 5120G huge'
check "  ends a move, which names it" fails "huge: with this file of 5120 GB.*limit of 4096 GB" sb 1 volume move -q data h2
check "  and a copy" eval 'sb 1 service update -d --copy-every 2s db && eventually 30 says_of_copy "huge: with this file"'
check "  until it is deleted" eval 'sb 1 service update -d --label-rm swarmbox.copy db && inside db "rm huge"'
check "it moves back" sb 1 volume move data h2
check "and is copied from there" sb 1 service update -d --copy-every 2s db
for name in first second; do
	check "the $name change" eventually 10 inside db "echo new >$name"
	check "  reaches the peer" eventually 30 x 3 sh -c "grep -qa $name $COPIES/*/manifest"
done
check "all is well" eventually 10 has "All is well" sb 1 health
check "the service goes" sb 1 service rm db
check "and the volume" eventually 30 sb 1 volume rm data
for i in 2 3; do check "host $i has freed its copy" eventually 10 is "" x $i ls $COPIES; done
lab_end
