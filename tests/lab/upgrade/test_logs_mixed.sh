#!/bin/bash
# Logs during an upgrade: each mix of the last release and this one, as leader, worker and client.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
OLD=$(readlink -f "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || { unavailable "the last release" "tests/lab/previous $RELEASE builds it" && lab_end; }
lab_begin 2
NEW=$SWARMBOX

cat >"$LAB_TMP/shop.yaml" <<'Y'
services:
  web:
    image: lab/box
    command: [sh, -c, 'seq 20000; exec sleep 9999']
    deploy: {placement: {constraints: [node.hostname==h2]}}
  terminal:
    image: lab/box
    tty: true
    command: [sh, -c, 'echo hello; exec sleep 9999']
    deploy: {placement: {constraints: [node.hostname==h2]}}
Y
summed() { (set -o pipefail && "$@" | md5sum); }
# reads WHO: checks that the old and the new client both receive the worker's logs. WHO begins the
# checks' titles.
reads() {
	local client
	for client in OLD NEW; do
		check "$1, $client client: compose logs" eventually 20 is "$(seq 20000 | md5sum)" \
			summed x 1 "${!client}" compose -p shop logs --no-log-prefix web
		check "  a terminal's" is $'hello\r' x 1 "${!client}" service logs --raw shop_terminal
	done
	check "  the worker's metrics" has '^swarmbox_' \
		x 1 curl -fsS --unix-socket /run/swarmbox/docker.sock http://swarm/nodes/h2/metrics
}
# runs I BINARY ROLE: restarts host I's daemon with that binary, as a manager or a worker.
runs() { sb_kill "$1" TERM && x "$1" "$2" "$3" --foreground=false; }

check "the last release makes a swarm" x 1 "$OLD" init --advertise-addr "$(address 1)"
check "a new worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a project runs there" x 1 "$OLD" compose -p shop -f "$LAB_TMP/shop.yaml" up -d
reads "old leader"
check "the worker goes back" runs 2 "$OLD" worker
check "the manager is upgraded" runs 1 "$NEW" manager
reads "old worker"
check "the worker is upgraded" runs 2 "$NEW" worker
reads "no old node"
lab_end
