#!/bin/bash
# The containers of 0.8 keep their clients through the upgrade, beside new ones without an interface in the ingress
# network. A node of 0.8 leads clients to both kinds, and gets only the old kind.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
lab_begin 2
cd "$LAB_TMP" || exit 1

old() { SWARMBOX=$OLD "$@"; }
containers() { for host in 1 2; do d $host ps -q | sort; done; }
# interfaces HOST SERVICE: counts the network interfaces of the service's container, except the
# loopback.
interfaces() { d "$1" exec "$(d "$1" ps -q --filter "label=com.docker.compose.service=$2")" ls /sys/class/net | grep -c eth; }
# Asks both nodes for both ports and the route.
are_clients_served() {
	local at port
	for at in "$(bare_address 1)" "$(bare_address 2)"; do
		for port in 8081 8082; do
			has " $(bare_address 0)\$" x 0 curl -sSf -m 5 "http://$at:$port/cgi-bin/who" || return
		done
		x 0 curl -sSf -m 5 -H 'Host: near.test' "http://$at/cgi-bin/who" || return
	done
}

cat >compose.yaml <<'Y'
name: p
services:
  near:
    image: lab/box
    ports: ["8081:80"]
    deploy:
      placement: {constraints: [node.hostname==h1]}
      labels: {swarmbox.http.host: near.test, swarmbox.http.port: "80"}
  far: {image: lab/box, ports: ["8082:80"], deploy: {placement: {constraints: [node.hostname==h2]}}}
Y
check "the last release" old sb 1 init --advertise-addr "$(address 1)"
check "  on two hosts" old join 2 --token "$(old token 1 worker)" "$(address 1)"
check "  runs a project" old sb 1 compose up -d --wait || lab_end
check "  and serves its clients" eventually 15 are_clients_served
before=$(containers)

check "the manager gets this version" eval 'sb_kill 1 TERM && start 1'
check "  and the level rises" eventually 20 has "Level: $NEW_LEVEL" sb 1 info
check "  the clients are served" eventually 15 are_clients_served
check "  by the same containers" is "$before" containers

check "new containers" sb 1 compose up -d --wait --force-recreate
check "  have one interface on the new node" eventually 15 is 1 interfaces 1 near
check "  and two on the old one" eventually 15 is 2 interfaces 2 far
check "  both nodes lead clients to both" eventually 15 are_clients_served
before=$(containers)

check "the worker gets this version" eval 'sb_kill 2 TERM && sb 2 worker --foreground=false'
check "  the clients are served" eventually 15 are_clients_served
check "the manager's daemon dies" x 1 kill -KILL "$(daemon 1)"
check "  and returns" eventually 5 start 1
check "  the clients are still served" eventually 15 are_clients_served
check "  by the same containers" is "$before" containers
lab_end
