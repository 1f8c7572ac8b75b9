#!/bin/bash
# A swarm of 0.4 is upgraded in the middle of a copy, two moves and an import: once with the manager
# first, and once with the workers first. Afterwards a task fails over to a copy that 0.4 has made.
# shellcheck disable=SC2016 # the hosts' and tasks' shells expand these
. "$(dirname "$0")/../lib.sh"
lab_begin 4
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/04788534/build/swarmbox")
[ -x "$OLD" ] || check "0.4 builds" "$LAB_TREE/tests/lab/previous" 04788534 || lab_end
NEW=$(version_new new)

# A task that is told to stop waits for /tmp/go, and then writes a last file.
LINGER='trap "touch /tmp/stopping; until [ -e /tmp/go ]; do sleep 0.2; done; echo last >/data/last; exit" TERM
	while :; do sleep 0.2; done'

# create NAME OPTION...: the service and its volume have that name.
create() {
	sb 1 service create -q --name "$1" --constraint node.role==worker --mount "source=$1,target=/data" \
		--stop-signal TERM --stop-grace-period 20m "${@:2}" lab/box sh -c "$LINGER"
}
inside() { sb 1 service exec "$1" sh -c "cd /data && $2"; }
in_container() { d 2 exec "$(d 2 ps -q --filter "name=$1")" "${@:2}"; }
is_stopping() { in_container "$1" test -e /tmp/stopping; }
runs_on() { has "^$2 Running" sb 1 service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' "$1"; }
fill() { inside "$1" 'head -c 12000000 /dev/urandom >../big && mv ../big . && md5sum big' >"$LAB_TMP/$1.sum"; }
is_intact() { is "$(<"$LAB_TMP/$1.sum")" inside "$1" 'md5sum big'; }
level() { sb 1 info | sed -n 's/.*Level: \([0-9]*\).*/\1/p'; }

# copied_after SERVICE TIME: the managers know of a copy that began after this time, in Unix seconds.
copied_after() {
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/metrics |
		awk -v name="\"$1\"" -v time="$2" '/^swarm_volume_copy_timestamp_seconds/ && index($0, name) {
			print; new = $2 > time } END { exit !new }'
}

# Each connection from h2 to h3 stalls after its first MB. `stalled` counts the connections that have.
stall() {
	x 3 nft "add table ip stall; add set ip stall seen { type inet_service . inet_service; flags dynamic; }
		add chain ip stall c { type filter hook input priority 0; }
		add rule ip stall c ip saddr $(bare_address 2) ct bytes > 1000000 add @seen { tcp sport . tcp dport } drop"
}
stalled() { x 3 nft list set ip stall seen | grep -oE '[0-9]+ \. [0-9]+' | wc -l; }
has_stalled() { test "$(stalled)" -ge "$1"; }

all_are_under_way() {
	has '^streamed +h2 .*moving' sb 1 volume ls && runs_on streamed h2 && not copied_after copied "$filled" &&
		is_stopping stopped && is_stopping imported
}

begin_with_release() {
	SWARMBOX=$OLD
	check "0.4 makes a swarm" sb 1 init --advertise-addr "$(address 1)" || lab_end
	check "  h4 joins" join 4 --token "$(token 1 worker)" "$(address 1)"
	check "  with a service that will fail over" create kept --copy-every 1s --label swarmbox.copy.wait=10s \
		--constraint node.hostname!=h2
	check "  h2 joins" join 2 --token "$(token 1 worker)" "$(address 1)"
	check "  with a service that is copied" create copied --copy-every 1s --constraint node.hostname!=h4
	for name in streamed stopped imported; do
		check "  and the service $name" create $name --constraint node.hostname!=h4
	done
	check "  h3 joins as the peer" join 3 --token "$(token 1 worker)" "$(address 1)"
	for name in kept streamed stopped; do check "  $name writes" fill $name; done
	filled=$((EPOCHSECONDS + 1))
	for name in kept copied; do check "  $name has a copy" eventually 20 copied_after $name $filled; done
	check "  which is the last one of kept" x 4 iptables -I INPUT -s "$(bare_address 3)" -j DROP
	check "  so it misses a file" inside kept 'touch later'

	check "a move begins" sb 1 volume move --detach stopped h3
	check "  and waits for its task to stop" eventually 30 is_stopping stopped
	check "transfers stall from now on" stall
	check "a copy begins" fill copied
	filled=$((EPOCHSECONDS + 1))
	check "  and stalls" eventually 20 has_stalled 1
	check "another move begins" sb 1 volume move --detach streamed h3
	check "  and stalls" eventually 20 has_stalled 2
	check "  while its task writes on" inside streamed 'echo meanwhile >meanwhile'
	check "a volume has content" inside imported 'echo former >former'
	x 1 timeout 600 "$OLD" volume import -q imported "$LAB_TMP/archive.tar" &
	importer=$!
	check "  its import waits for the task to stop" eventually 30 is_stopping imported
}

finish() {
	check "transfers continue" x 3 nft delete table ip stall
	for name in copied streamed stopped imported; do check "  $name may stop" in_container $name touch /tmp/go; done
	for name in streamed stopped; do
		check "$name arrives" eventually 60 runs_on $name h3
		check "  with its data" is_intact $name
		check "  and its last write" is last inside $name 'cat last'
	done
	check "the write during the move has arrived" is meanwhile inside streamed 'cat meanwhile'
	check "the import ends" eventually 30 is archived inside imported 'cat *'
	check "  the former content is kept" is former x 2 sh -c 'cat /var/lib/docker/volumes/imported/_data.before-*/former'
	check "  and the command of 0.4 reports success" wait $importer
	check "the copy ends" eventually 60 copied_after copied "$filled"

	"$LAB" crash 4
	check "after a power cut, a task runs on its peer" eventually 40 runs_on kept h3
	check "  from the copy of 0.4" is big inside kept ls
	check "  which is whole" is_intact kept
	"$LAB" crash 2
	check "another host is lost for good" eventually 30 sb 1 node rm --force h2
	check "  its task runs on the peer" eventually 30 runs_on copied h3
	check "  from the copy that was interrupted" is_intact copied
}

echo archived >"$LAB_TMP/row" && tar -C "$LAB_TMP" -cf "$LAB_TMP/archive.tar" row
for order in "1 2 3 4" "4 3 2 1"; do
	echo "# the order of hosts: $order"
	[ "$SWARMBOX" != "$NEW" ] || lab_new 4 || exit 1
	begin_with_release
	SWARMBOX=$NEW
	for i in $order; do
		check "h$i is upgraded" sb 1 upgrade --node "h$i" "$NEW"
		check "  and runs this version" is new version_running "$i"
		check "  all four operations are still under way" eventually 10 all_are_under_way
	done
	check "the level rises" eventually 20 is "$NEW_LEVEL" level
	finish
done
lab_end
