#!/bin/bash
# Lost volumes come back from the newest copy: in a move, beside an intact volume, and after a restore.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

folder_on() { d "$1" volume inspect -f '{{.Mountpoint}}' "$2"; }
inside() { x "$1" sh -c "cd $(folder_on "$1" "$2") && $3"; }
# Deletes the data as a damaged disk would: the engine sends no event.
wipe() { inside "$1" "$2" 'rm -f ./* ../_data.generation'; }
row() { sb 1 volume ls --format "{{.Name}} {{.$2}}" | sed -n "s/^$1 //p"; }
save() { (umask 077 && sb 1 backup -q "$LAB_TMP/backup" >"$LAB_TMP/key"); }
stop() { sb 1 service scale -q db=0 && eventually 60 has "up to date" row data Copy; }
# runs_on HOST DATA LOGS: the task runs there, and its volumes have these files.
runs_on() { is 1 running "$1" && is "$2" inside "$1" data 'echo *' && is "$3" inside "$1" logs 'echo *'; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a service with two volumes" sb 1 service create -q --name db --copy-every 1h --stop-signal KILL \
	--constraint node.role==worker --mount source=data,target=/data --mount source=logs,target=/logs \
	--label swarmbox.copy.wait=1s lab/box sleep 1000
inside 2 data 'touch a'
inside 2 logs 'touch a'
check "its peer joins" join 3 --token "$(token 1 worker)" "$(address 1)"
check "and gets a copy" stop
check "a backup of the managers" save

inside 2 data 'touch b'
wipe 2 logs
sb 1 volume move -d data h3 >/dev/null
check "a move notices a lost volume" eventually 60 has "h2 no longer has the data" sb 1 health
check "the service starts" sb 1 service scale -q db=1
check "with the intact volume, and the other's copy" eventually 60 runs_on 2 "a b" a

check "it stops" stop
inside 2 data 'touch c'
wipe 2 logs
x 2 sh -c 'rm -r /var/lib/swarmbox/copies/*'
check "it starts without that volume and the home's copy" sb 1 service scale -d db=1
check "the peer's copy comes to the intact volume" eventually 60 runs_on 2 "a b c" a

check "the volumes move" sb 1 volume move data h3
check "and are used there" eventually 60 runs_on 3 "a b c" a
inside 3 data 'touch d'
check "the former home gets a copy" stop
sb_kill 1
sb_kill 3
x 1 sh -c 'rm -rf /var/lib/swarmbox/*'
check "restore" sb 1 restore --key-file "$LAB_TMP/key" "$LAB_TMP/backup"
check "a new swarm from it" sb 1 init --force-new-cluster --advertise-addr "$(address 1)"
check "the last home is removed" sb 1 node rm --force h3
check "the service starts" sb 1 service scale -d db=1
check "from the newest copy, not from the older volume" eventually 60 runs_on 2 "a b c d" a
check "and health says so" has "continues on h2 from the copy" sb 1 health
lab_end
