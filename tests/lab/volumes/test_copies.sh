#!/bin/bash
# Copies on data disks of 160 MB: two containers on one volume, file capabilities, volumes that do not fit.
# shellcheck disable=SC2016 # the hosts' and tasks' shells expand these
. "$(dirname "$0")/../lib.sh"
export LAB_DISK_MB=160
lab_begin 2

inside() { x "$1" sh -c "cd $(d "$1" volume inspect -f '{{.Mountpoint}}' "$2") && $3"; }
stored_mb() { x "$1" du -sm /var/lib/swarmbox/copies | cut -f 1; }
stores_less() { test "$(stored_mb "$1")" -lt "$2"; }
has_stored() { x "$1" sh -c 'grep -qas "$0" /var/lib/swarmbox/copies/*/manifest' "$2"; }
create() {
	sb 1 service create -q --name "$1" --copy-every 1s --stop-signal KILL --mount "source=$2,target=/data" \
		lab/box sh -c "cd /data; $3"
}
# counts FILE: succeeds if the task keeps adding lines to the file.
counts() {
	local before
	before=$(inside 2 shared "wc -l <$1") && eventually 5 not is "$before" inside 2 shared "wc -l <$1"
}
# Stops host 2's daemon and jobs at a moment when both containers are frozen.
catch_frozen() {
	x 2 timeout $((30 + PATIENCE_S)) bash -c 'while :; do
		until [ -L /run/swarmbox/frozen.*.1 ]; do read -rt 0.002 <> <(:); done
		pids=$(pidof swarmbox); kill -STOP $pids
		[ "$(cat /run/swarmbox/frozen.* | grep -cE "1|FROZEN")" != 2 ] || exit 0
		kill -CONT $pids
	done'
}
frozen() { x 2 sh -c 'cat $0 | grep -cE "1|FROZEN"; true' "$CONTROLS"; }
capability() {
	inside "$1" shared 'python3 -c "import os; print([os.getxattr(\"ping\", n).hex() for n in os.listxattr(\"ping\")])"'
}
move_to() {
	sb 1 node update --availability active "h$1" && sb 1 node update --availability drain --wait "h$((3 - $1))" &&
		eventually 30 is 2 running "$1"
}
NET_RAW=0100000200200000000000000000000000000000

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
sb 1 node update --availability pause h1 >/dev/null
check "a service" create one shared 'while :; do echo >>one; usleep 10000; done'
check "and another on its volume" create two shared 'while :; do echo >>two; usleep 10000; done'
sb 1 node update --availability active h1 >/dev/null
check "5,000 idle files" inside 2 shared 'mkdir idle && seq 5000 | split -l 1 -a 4 - idle/'
check "a program with a capability" inside 2 shared "echo >ping && chown 70:70 ping && ln ping pong &&
	python3 -c 'import os; os.setxattr(\"ping\", \"security.capability\", bytes.fromhex(\"$NET_RAW\"))'"
check "are copied" eventually 30 has_stored 1 security.capability

inside 2 shared 'truncate -s 200M hot; while [ -e hot ]; do touch -c hot; sleep 0.5; done' &
check "a copy freezes both containers" catch_frozen
CONTROLS=$(x 2 sh -c 'readlink /run/swarmbox/frozen.*' | xargs)
x 2 sh -c 'kill -KILL $(pgrep -f "^swarmbox transfer"); kill -CONT $(pidof swarmbox)' 2>/dev/null
check "after a killed job, the first continues" counts one
check "and the second" counts two
check "in another freeze" catch_frozen
sb_kill 2
check "a killed daemon leaves both frozen" is 2 frozen
check "the next daemon, without CAP_SETFCAP" x 2 setpriv --bounding-set -setfcap "$SWARMBOX" manager --foreground=false
check "thaws the first" counts one
check "and the second" counts two
inside 2 shared 'rm hot'
wait

check "the volume moves" move_to 1
check "with its idle files" is "$(seq 5000 | md5sum)" inside 1 shared 'cat idle/* | md5sum'
check "and the capability" is "['$NET_RAW']" capability 1
check "it moves to the node without that right" move_to 2
check "which restores the files" is "[]" capability 2
check "and says what is lost" has "have lost their capabilities: .* CAP_SETFCAP" sb 2 logs
check "the services end" sb 1 service rm one two

check "a service" create db big 'exec sleep 1000'
sb 1 node update --availability active h1 >/dev/null
check "with 200 MB of zeros" inside 2 big 'head -c 200000000 /dev/zero >../zeros && mv ../zeros .'
check "is copied, as equal blocks are stored once" eventually 30 has_stored 1 zeros
check "115 MB would leave the manager no room" inside 2 big 'head -c 115000000 /dev/urandom >../f && mv ../f .'
check "it refuses them" eventually 60 has "receiver's disk is almost full: the copy needs 11. MB" sb 1 volume inspect big
check "and has stored none" stores_less 1 5
check "the volume shrinks" inside 2 big 'rm f && echo >small'
check "and is copied again" eventually 60 has_stored 1 small
check "200 MB exceed the sender's disk" inside 2 big 'head -c 200000000 /dev/urandom >../f && mv ../f .'
check "it refuses them" eventually 60 has "sender's disk is almost full" sb 1 volume inspect big
check "and keeps none" eventually 10 stores_less 2 5
check "the manager had room all the time" not has "No space left" sb 1 logs
lab_end
