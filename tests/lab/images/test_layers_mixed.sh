#!/bin/bash
# Images travel between this version and the last release, as laptop, manager and worker.
# STORES is as in test_layers.sh.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images/releases.sh
. "$LAB_TREE/tests/lab/images/releases.sh"
lab_begin 0
check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
RELEASED=$(readlink -f "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
old() { SWARMBOX=$RELEASED "$@"; }
releases_begin "${STORES:-containerd,classic,containerd}" || lab_end

check "an old manager" old sb 1 init --advertise-addr "$(address 1)"
check "  with a new worker" join 2 --token "$(token 1 worker)" "$(address 1)"
for version in 1 2; do
	check "a new laptop releases version $version" release $version
	check "  which runs" serves $version
done
check "  the worker has reused layers" has 'fetched 1 of 3' last_fetch
check "  and its image is whole" is_whole 2

check "the worker becomes old" eval 'sb_kill 2 TERM && old start 2'
check "  and the manager new" eval 'sb_kill 1 TERM && start 1 && eventually 30 sb 1 health'
check "an old laptop releases" old release 3
check "  which runs" serves 3
check "  the worker has reused layers" has 'fetched 1 of 3' last_fetch
check "a new laptop follows" release 4
check "  with one layer" said ': 1 of 3 layers'
check "  which runs" serves 4

check "a new node" eval 'host_clean 3 && join 3 --token "$(token 1 worker)" "$(address 1)"'
check "  runs the image" eventually 60 is 4 versions shop_web 3
check "  from the old worker" has "layers from $(address 2)" last_fetch 3
check "  and whole" is_whole 3
check "the old worker is replaced by a blank old one" eval 'host_clean 2 && sb 1 node rm -f h2 &&
	old join 2 --token "$(token 1 worker)" "$(address 1)"'
check "  which runs the image" eventually 60 is 4 versions shop_web 2
check "  from the new worker" has "layers from $(address 3)" last_fetch 2
lab_end
