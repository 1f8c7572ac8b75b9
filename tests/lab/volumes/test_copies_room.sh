#!/bin/bash
# `health` warns of a peer that could not unpack its copy. The copies go on while that peer unpacks
# a move's draft, and while the task is slow to stop.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2
VOLUME=/var/lib/docker/volumes/data

inside() { sb 1 service exec db sh -c "cd /data && $1"; }
is_copied() { x 1 sh -c 'grep -qas "$0" /var/lib/swarmbox/copies/*/manifest' "$1"; }
# While the container stops, it can be entered only through its engine.
write_on_home() { x 2 touch "$VOLUME/_data/$1"; }
is_unpacking() { x 1 sh -c 'test -L /var/lib/swarmbox/copies/move.*/0'; }
sums() { inside 'md5sum rows sparse && ls mark-*'; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "only the worker takes tasks" sb 1 node update --availability pause h1
check "a service that ends only when it is told by a file" sb 1 service create -q --name db --copy-every 1s \
	--stop-signal TERM --stop-grace-period 10m --mount source=data,target=/data lab/box \
	sh -c 'trap "touch /data/stopping" TERM; until rm /data/end 2>/dev/null; do sleep 0.2; done'
check "the manager takes tasks again" sb 1 node update --availability active h1
check "it has 24 MB for that volume" x 1 sh -c "mkdir -p $VOLUME && mount -t tmpfs -o size=24m none $VOLUME"

check "holes and hard links" inside 'head -c 10000000 /dev/urandom >rows && ln rows a && ln rows b &&
	truncate -s 100M sparse && touch mark-small'
check "  are copied" eventually 20 is_copied mark-small
check "  and need no room" eventually 10 has "^All is well" sb 1 health
check "the data outgrows the peer's disk" inside 'head -c 30000000 /dev/urandom >more'
check "  so health warns" eventually 20 has \
	"warning +db.1 cannot fail over to h1: unpacking the copy needs 39 MB, but only 22 MB .*$VOLUME" sb 1 health
check "  and no failover is predicted" has "db .* stops .*needs 39 MB" sb 1 node update --availability drain --dry-run h2
check "the peer gets room" x 1 mount -o remount,size=100m $VOLUME
check "  and the warning ends" eventually 20 has "^All is well" sb 1 health
check "  and a failover is predicted" has "db .* fails over to h1" sb 1 node update --availability drain --dry-run h2

# A job waits for the lock of the folder into which it unpacks, as if the volume were large.
x 1 sh -c "mkdir -m 700 $VOLUME/_data.ready && touch /run/hold"
x 1 flock "$VOLUME/_data.ready" sh -c 'touch /run/held; while test -e /run/hold; do sleep 0.2; done' &
check "the peer is slow to unpack" eventually 10 x 1 test -e /run/held
check "the home is drained" sb 1 node update --availability drain h2
check "  and the peer begins to unpack" eventually 20 is_unpacking
check "the task replaces blocks of that draft" inside 'head -c 10000000 /dev/urandom >rows && rm more && touch mark-draft'
check "  and the change is copied meanwhile" eventually 20 is_copied mark-draft
check "  while the draft stays" x 1 sh -c 'test -e /var/lib/swarmbox/copies/*/draft'
before=$(inside 'md5sum rows sparse')
x 1 rm /run/hold
wait $!
check "the draft is unpacked, and the task is told to stop" eventually 20 x 2 test -e $VOLUME/_data/stopping
check "it still writes" write_on_home mark-stopping
check "  and that is copied, too" eventually 20 is_copied mark-stopping
check "it ends" write_on_home end
check "  and continues on the peer with all of its data" eventually 30 is "$before
mark-draft
mark-small
mark-stopping" sums
inside 'touch end'
lab_end
