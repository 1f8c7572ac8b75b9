#!/bin/bash
# A task whose host loses its power continues from the volume's copy. test_copies.sh has shared volumes
# and full disks, and test_database_failover.sh a real database.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

task() { sb 1 service ps -f desired-state=running --format "$1" db; }
inside() { sb 1 service exec db sh -c "cd /data && $1"; }
files() { inside 'md5sum rows && stat -c "%n %u %a %h" *'; }
is_copied() { x 1 sh -c 'grep -qas "$0" /var/lib/swarmbox/copies/*/manifest' "$1"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "only the worker takes tasks" sb 1 node update --availability pause h1
check "a service with copies" sb 1 service create -q --name db --copy-every 1s --label swarmbox.copy.wait=1s \
	--mount source=data,target=/data lab/box
check "the manager takes tasks again" sb 1 node update --availability active h1
check "a file" inside 'seq 50000 >rows && chown 70 rows && chmod 640 rows && ln rows first-mark'
check "  is copied" eventually 10 is_copied first-mark
check "a change" inside 'echo more >>rows && touch second-mark'
check "  is copied, too" eventually 10 is_copied second-mark
check "  and the managers know the copy" eventually 10 has '^on h1' task '{{.VolumeCopy}}'
before=$(files)

"$LAB" crash 2
check "after a power cut the task runs on the peer" eventually 30 has '^h1 Running' task '{{.Node}} {{.CurrentState}}'
check "  with the same contents, owners, modes and links" is "$before" files
lab_end
