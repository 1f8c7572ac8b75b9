#!/bin/bash
# The default binding addresses in an engine's daemon.json apply to a project's ports, as under
# Compose. Host 1 is a swarm, and host 2 runs Compose.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/restrictions.sh"
pinned_find COMPOSE docker-compose
lab_begin 2
THEIRS=2 HOSTS="1 2" BINDING=com.docker.network.bridge.host_binding_ipv4

# configure HOST JSON: restarts its engine with that daemon.json.
configure() { "$LAB" stop "$1" && echo "$2" >"$("$LAB" dir "$1")/etc-docker/daemon.json" && "$LAB" start "$1"; }
for i in $HOSTS; do
	configure "$i" '{"ip": "127.0.0.2", "default-network-opts": {"bridge": {"'$BINDING'": "127.0.0.1"}}}' || exit 1
done

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
{ write_box 1 && cat; } >compose.yaml <<Y
services:
  plain: {<<: *box, ports: ["8001:80"]}
  bridged: {<<: *box, network_mode: bridge, ports: ["8002:80"]}
  named: {<<: *box, ports: ["0.0.0.0:8003:80"]}
  own: {<<: *box, networks: [wide], ports: ["8004:80"]}
networks:
  wide: {driver_opts: {$BINDING: 0.0.0.0}}
Y
check "a swarm" sb 1 init --advertise-addr "$(v4 1):2377" || lab_end
check "up" deploy
check "  under Compose" theirs up -d --wait || lab_end
agree open "a port with an address" tcp 0 @4 8003
agree open "a network with the option" tcp 0 @4 8004
agree open "a port without either, at the default address" tcp @ 127.0.0.1 8001
agree closed "  from outside" tcp 0 @4 8001
agree open "network_mode bridge, at the engine's ip" tcp @ 127.0.0.2 8002
agree closed "  from outside" tcp 0 @4 8002
lab_end
