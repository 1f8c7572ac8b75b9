#!/bin/bash
# docs/guides/from-compose.md, read from its page, beside Docker's Compose: a project comes to the
# swarm, moves to another host, and goes back with a volume, an anonymous volume and an own folder.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
pinned_find COMPOSE docker-compose
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 2
. "$LAB_TREE/tests/lab/manual/steps.sh"
cd "$LAB_TMP" || exit 1

filled() { sed 1d "$1"; }
put() { x "$1" install -D -m 755 /dev/stdin "$2"; }
install_host() {
	put "$1" /root/swarmbox <"$SWARMBOX" && x "$1" /root/swarmbox daemon install && d "$1" tag lab/box busybox
}

for i in 1 2; do check "host $i is installed" install_host "$i" || lab_end; done
check "Docker's Compose" eval 'put 1 /root/.docker/cli-plugins/docker-compose <"$COMPOSE"'
check "init" run_on 1 "swarmbox init --advertise-addr $(address 1)"
check "a worker joins" run_on 2 "swarmbox join --token $(run_on 1 'swarmbox swarm join-token -q worker') $(address 1)"
take_page docs/guides/from-compose.md
lab_end
