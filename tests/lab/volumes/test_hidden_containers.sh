#!/bin/bash
# An engine with live-restore that restarts with another storage driver forgets its containers, as
# after a switch to containerd's store. They keep running, and their volumes get no second writer.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
LAB_STORE=classic lab_begin 1 --live-restore

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
# turns VOLUME: prints how often the container that writes to the volume has changed, plus 1.
turns() { x 1 uniq "/var/lib/docker/volumes/$1/_data/log" | wc -l; }
hidden() { sb 1 health | sed -n 's/.*which still runs as process \([0-9]*\).*/\1/p' | sort -n | xargs; }
pids() { for id in $(d 1 ps -q); do d 1 inspect -f '{{.State.Pid}}' "$id"; done | sort -n | xargs; }
switch_store() { "$LAB" stop 1 && echo "$1" >"$("$LAB" dir 1)/etc-docker/daemon.json" && "$LAB" start 1; }
writer='trap exit TERM; cp -n /proc/sys/kernel/random/uuid /id; while :; do cat /id >>/d/log; sleep 0.3; done'

mkdir "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<Y
services:
  db: {image: lab/box, restart: always, volumes: ["data:/d"], command: [sh, -c, "$writer"]}
volumes: {data: }
Y
d 1 save lab/box >../box.tar
check "both stores have the image" eval 'switch_store "{\"storage-driver\": \"vfs\"}" && d 1 load <../box.tar &&
	switch_store "{\"storage-driver\": \"overlay2\"}"'
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a project that has restarted in place" eval 'c up -d && c restart'
check "a service" sb 1 service create -q --name db --restart-delay 0s --mount source=data,target=/d lab/box sh -c "$writer"
old=$(pids)
check "the engine forgets them" switch_store '{"storage-driver": "vfs"}'
check "  health names their processes" eventually 10 is "$old" hidden
check "  and the remedy" has "kill ${old%% *}" sb 1 health
check "the daemon restarts" eval 'sb_kill 1 KILL && start 1'
check "  and names them again" eventually 10 is "$old" hidden
check "  no successor runs" is "" d 1 ps -q
check "the remedy" x 1 sh -c "kill $old"
for volume in data p_data; do
	check "  $volume gets its next writer, without an overlap" eventually 20 is 2 turns $volume
done
check "  health names no process" eventually 10 is "" hidden
cd / || exit 1
lab_end
