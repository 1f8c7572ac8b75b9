#!/bin/bash
# After each of some random changes to services, networks, ports and nodes, every allowed path works
# and every other one is closed, in both families (paths.py). PATHS_SEED and PATHS_STEPS choose
# another run.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_IP=46 lab_begin 3
steps=150
for i in 1 2 3; do for program in iptables ip6tables; do x "$i" $program -P FORWARD ACCEPT; done; done
check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "host $i joins" join "$i" --token "$(token 1 worker)" "$(address 1)"; done

# create NAME HOST PORT [OPTION...]: creates a service that publishes PORT. The service `far` has
# its default route in a network that host 1 lacks.
create() { sb 1 service create -q --name "$1" --constraint "node.hostname==$2" -p "$3:80" "${@:4}" lab/box; }
check "a network with IPv6" sb 1 network create -d overlay --ipv6 aside
check "a published service in it" create far h2 8110 --network aside
check "another one on host 1" create near h1 8111
check "a task reaches the other's port at its own node" eventually 10 \
	d 1 exec "$(d 1 ps -q)" timeout 2 wget -qO- "http://$("$LAB" ip 1):8110/cgi-bin/who"
check "so does a client outside" x 0 curl -sf -m $((2 + PATIENCE_S)) "http://$("$LAB" ip 1):8110/cgi-bin/who"
check "both are removed" sb 1 service rm far near
check "and the network" eventually 20 sb 1 network rm aside

export LAB SWARMBOX PATIENCE_S
check "all paths are right after each change of seed ${PATHS_SEED:-1}" \
	python3 -S "$LAB_TREE/tests/lab/network/paths.py" "${PATHS_SEED:-1}" "${PATHS_STEPS:-$steps}" &&
	tail -n 12 "$LAB_TMP/out"
lab_end
