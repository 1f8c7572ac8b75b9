#!/bin/bash
# A far manager or node: how many round trips commands take, and bulk data through a delayed link.
# tests/bench/far measures the times.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../far.sh"
lab_begin 3

# takes_at_most N NAME ARG...: host 1's `compose` succeeds within so many round trips.
takes_at_most() {
	: >"$LAB_TMP/turns"
	SWARMBOX_HOST=unix:///run/counted.sock compose 1 "${@:2}" || return
	cat "$LAB_TMP/turns"
	[ "$(wc -l <"$LAB_TMP/turns")" -le "$1" ]
}

sb 1 init --advertise-addr "$(address 1)" >/dev/null
x 1 setsid -f python3 "$LAB_TREE/tests/lab/cluster/turns.py" /run/counted.sock /run/swarmbox/docker.sock "$LAB_TMP/turns"
project six 6 6
project sixty 60 2
for name in six sixty; do
	check "$name services run" compose 1 $name up -d
	check "an unchanged up of $name takes few round trips" takes_at_most 11 $name up -d
	echo "# $(wc -l <"$LAB_TMP/turns") round trips"
done
# A local image whose name has a user part may be a private image on Docker Hub, so each `up` asks
# about it.
IMAGE=lab/box project doubted 20 1
check "services with such an image run" compose 1 doubted up -d
check "... and ask for it once" takes_at_most 13 doubted up -d
compose 1 doubted down >/dev/null 2>&1
check "ps takes a connection and one round trip" takes_at_most 2 six ps
check "logs takes none for each task" takes_at_most 4 six logs
check "... and names them" has '^s6-1 +\| started' compose 1 six logs
check "exec takes few" takes_at_most 8 six exec -T s1 true
compose 1 sixty down >/dev/null 2>&1

# The client's manager, the leader and the volume's node are three hosts, and the leader is far from both.
join 2 --token "$(token 1 manager)" "$(address 1)" >/dev/null
join 3 --token "$(token 1 worker)" "$(address 1)" >/dev/null
"$LAB" delay 1 80
# least_ping_ms I: prints the shortest ping time from the lab's bridge to host I.
least_ping_ms() { x 0 busybox ping -c 2 -i 0.2 "$(bare_address "$1")" | sed -n 's,.*max = \([0-9]*\).*,\1,p'; }
check "the lab delays a link" test "$(least_ping_ms 1)" -ge 80
check "a follower lists the project" has '^six-s6-1' compose 2 six ps

mkdir "$LAB_TMP/tree"
head -c 12000000 /dev/urandom >"$LAB_TMP/tree/big"
tar -C "$LAB_TMP/tree" -cf "$LAB_TMP/in.tar" big
sum=$(md5sum <"$LAB_TMP/tree/big")
exported_sum() { sb "$1" volume export -q "$2" | tar -xO --wildcards '*big' | md5sum; }
fed_sum() { sb "$1" service exec -i "$2" md5sum <"$LAB_TMP/tree/big"; }
fed_head() { tr '\0' x </dev/zero | sb 2 service exec -i box head -c 3; }
copied_sum() {
	compose "$1" six cp "$LAB_TMP/tree/big" s1:/tmp/big >&2 && compose "$1" six cp s1:/tmp/big - | tar -xO | md5sum
}
sb 1 service create -q --name box --constraint node.hostname==h3 lab/box >/dev/null
check "an import arrives" sb 2 volume import --node h3 far "$LAB_TMP/in.tar"
check "... and the export has its bytes" is "$sum" exported_sum 2 far
check "a command gets all its input" is "$sum" fed_sum 2 box
check "... and may end before its input does" is xxx fed_head
check "cp carries a file both ways" has "^$sum" copied_sum 2
check "a bad archive is refused while it is sent" fails 'tar.*the volume is unchanged' \
	sb 2 volume import -q far "$LAB_TMP/tree/big"

# The leader must give flow-control credit for what the follower has passed on, not for what the
# leader has received.
"$LAB" delay 1 80 200
sb 1 service create -q --name near --constraint node.hostname==h1 lab/box >/dev/null
zeros_from() { sb 2 service exec "$1" head -c 100000000 /dev/zero | wc -c; }
check "a fast node does not flood the link to a follower" is 100000000 zeros_from near
lab_end
