#!/bin/bash
# Archives and `compose cp` keep their bytes, whether client, manager and node are of the last release
# or of this version.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
lab_begin 2
NEW=$SWARMBOX OLD=${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
OLD=$(readlink -f "$OLD")
mkdir "$LAB_TMP/far" && cd "$LAB_TMP/far" || exit 1
echo "services: {box: {image: lab/box, deploy: {placement: {constraints: [node.hostname==h2]}}}}" >compose.yaml

old() { SWARMBOX=$OLD "$@"; }
compose() { sb 1 compose -f "$PWD/compose.yaml" "$@"; }
round_trips() {
	head -c 3000000 /dev/urandom >big && tar -cf in.tar big &&
		sb 1 volume import -q --node h2 data "$PWD/in.tar" &&
		sb 1 volume export -q data | tar -xO --wildcards '*big' | cmp - big &&
		compose cp "$PWD/big" box:/tmp/big && compose cp box:/tmp/big - | tar -xO | cmp - big
}
# wire_percent: prints the bytes that host 2 sends for an export, as a percentage of the archive's
# size.
wire_percent() {
	local before
	before=$(sent_bytes) && sb 1 volume export -q data >/dev/null && echo $((($(sent_bytes) - before) / 30000))
}
sent_bytes() { x 2 sed -n 's/^ *eth0://p' /proc/net/dev | awk '{ print $9 }'; }
is_up() { sb 1 service exec far_box true; }
# restart I BINARY: restarts host I's daemon with that binary, and waits until exec works again.
restart() { sb_kill "$1" TERM && SWARMBOX=$2 start "$1" >/dev/null && eventually 30 is_up; }

old sb 1 init --advertise-addr "$(address 1)" >/dev/null
old join 2 --token "$(old token 1 worker)" "$(address 1)" >/dev/null
check "the release runs a project" old compose up -d
check "a new client, and an old swarm" round_trips
check "the node is upgraded" restart 2 "$NEW"
check "a new client and node, and an old manager" round_trips
check "the manager is upgraded" restart 1 "$NEW"
check "the level rises" eventually 30 has "Level: $NEW_LEVEL" sb 1 info
check "all are new" round_trips
check "  and the wire carries little more than the archive" test "$(wire_percent)" -lt 115
check "an old client" old round_trips
check "the node goes back" restart 2 "$OLD"
check "an old node" round_trips
check "  sends no more" test "$(wire_percent)" -lt 115
lab_end
