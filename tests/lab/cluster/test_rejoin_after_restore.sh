#!/bin/bash
# After a restore, former managers whose logs go beyond the backup get the restored state and a vote.
# The second round restores the same backup again.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/../swarm.sh"

swarm_begin 4 3
FILE=$LAB_TMP/swarm.backup KEY=$LAB_TMP/key DATA=/var/lib/swarmbox

save() { sb 1 backup -q "$FILE" >"$KEY" && chmod 600 "$KEY"; }
create() { sb "$1" config create "$2" "$here/../flip.py"; }
configs() { sb "$1" config ls --format '{{.Name}}'; }
write_without_first() {
	local status=0
	node_kill 1
	create 3 "write$SECONDS" || status=1
	node_start 1 && return "$status"
}

check "a config" create 1 saved
check "a backup" save
check "a rehearsal on another host" sb 4 restore --key-file "$KEY" "$FILE"
check "  does not start beside the swarm" fails "still runs .3 of its 3 managers answer" \
	sb 4 init --force-new-cluster --advertise-addr "$("$LAB" ip 4):2377"
check "  and stays a restored folder" fails "force-new-cluster" sb 4 manager --foreground=false
check "  but starts out of its reach" eval '"$LAB" cut 4 && sb 4 init --force-new-cluster --advertise-addr "$("$LAB" ip 4):2377"'
for round in 1 2; do
	check "round $round: a later change" create 2 later
	for i in 2 3; do check "host $i has it" has later configs "$i"; done
	for i in 3 2 1; do node_term "$i"; done
	x 1 sh -c "rm -rf $DATA/* $DATA/.[!.]*"
	check "the restore" sb 1 restore --key-file "$KEY" "$FILE"
	check "host 1 leads alone" sb 1 init --force-new-cluster
	for i in 2 3; do
		check "host $i starts with its old log" node_start "$i"
		check "  and is admitted" eventually 20 has "h$i reachable" managers
		check "  join succeeds" node_join "$i"
		check "  it has the restored state" eventually 20 is saved configs "$i"
	done
	check "both vote: they accept a change without host 1" eventually 30 write_without_first
done
lab_end
