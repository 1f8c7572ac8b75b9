#!/bin/bash
# One changed line sends one layer: from a laptop to the manager, and on to a worker. Each word of STORES
# has the stores of manager, worker and laptop; Podman's counts as classic.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images/releases.sh
. "$LAB_TREE/tests/lab/images/releases.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 0
TALK_BYTES=100000 # ssh's login and the API's requests; a node's session
VENDOR_BYTES=18000000 # more than a sender keeps in memory

layers() {
	local tasks
	check "a swarm" sb 1 init --advertise-addr "$(address 1)"
	check "  with a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
	{ random_text 3000000; head -c $VENDOR_BYTES /dev/zero; } >vendor
	"$LAB" delay 2 1 20
	check "the first release" release 1 || return
	"$LAB" delay 2 0
	echo "# on a slow link, the worker has got $GOT bytes"
	check "  runs" serves 1
	check "  without the base, which all have" said '^Sending shop-web:latest to the manager: 2 of 3 layers'
	check "  was compressed" test "$SENT" -lt 2500000
	check "  also for the worker" test "$GOT" -lt $((VENDOR_BYTES / 2))
	check "  and shows its bytes" said '^Sent [12]\.[0-9]MB$'

	check "one changed line" release 2
	echo "# the laptop has sent $SENT bytes, and the worker has got $GOT"
	check "  runs" serves 2
	check "  the laptop has sent the code, compressed" test "$SENT" -lt $((CODE_BYTES * 6 / 10 + TALK_BYTES))
	check "  the worker has got only that" test "$GOT" -lt $((CODE_BYTES * 6 / 10 + TALK_BYTES))
	for i in 1 2; do check "  h$i can save the image" is_whole $i; done

	tasks=$(laptop 3 ps -q)
	check "no change" release 2
	check "  sends nothing" not said 'to the manager'
	check "the manager's image loses its name" d 1 rmi shop-web
	check "  the next release" release 2
	check "  sends nothing either" not said 'to the manager'
	check "  and keeps the containers" is "$tasks" laptop 3 ps -q

	echo 'ENV EDITION=new' >>Dockerfile
	check "a changed setting" release 2
	check "  sends no layer" said ': 0 of 3 layers'
	check "  and applies" is new d 2 exec "$(tasks_on 2 shop_web)" sh -c 'echo $EDITION'
	printf 'COPY app /\nCOPY app /\n' >>Dockerfile
	check "a layer that repeats" release 3
	check "  runs" serves 3
	check "  and is whole" is_whole 2

	check "a blank host" host_clean 3
	check "  joins" join 3 --token "$(token 1 worker)" "$(address 1)"
	check "  and runs the image" eventually 60 is 3 versions shop_web 3
	check "  which the worker has passed on" has "layers from $(address 2)" last_fetch 3

	folder_start && rm -rf "${DESTINATION:?}"/*
	check "restic" restic_image 1 2 3
	check "a backup" offsite_enable --schedule @yearly
	grep -o 'SWMKEY-[^ ]*' "$LAB_TMP/out" >"$LAB_TMP/recovery.key"
	check "  ends" eventually 120 offsite_is_idle
	for i in 2 3; do "$LAB" crash $i; done
	check "a blank host" eval 'host_clean 1 && d 1 rmi lab/box && restic_image 1'
	check "  recovers the swarm" sb 1 offsite recover -y --key-file "$LAB_TMP/recovery.key" --nodes 1 \
		--advertise-addr "$(address 1)" "$DESTINATION"
	check "  with the image" eventually 60 is 3 versions shop_web 1
}

for stores in ${STORES:-containerd,containerd,containerd}; do
	! releases_begin "$stores" || layers
done
lab_end
