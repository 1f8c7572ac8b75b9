#!/bin/bash
# An upgrade closes nothing of a project of 0.7. Its next deploy does, and says so. The
# engine stays out of the firewall.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../compose/restrictions.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
LAB_IP=46 lab_begin 1 --iptables=false
outside_begin

old() { SWARMBOX=$OLD "$@"; }
states() {
	echo "$(tcp 0 "$(v4 1)" 5432) $(tcp 0 "$(v6 1)" 8002) $(tcp 0 "$(v4 1)" 8003) $(tcp 0 "$(v4 1)" 8004)" \
		"$(fetch 1 routed "http://$OUTSIDE:8099/")"
}

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
{ write_box 1 && cat; } >compose.yaml <<'Y'
services:
  db: {<<: *box, networks: [back], ports: ["5432:80"]}
  routed: {<<: *box, networks: [back], labels: {swarmbox.http.host: routed.test, swarmbox.http.port: 80}}
  web: {<<: *box, ports: ["0.0.0.0:8002:80", "8004:80"]}
  bound: {<<: *box, networks: [near], ports: ["8003:80"]}
networks:
  back: {internal: true}
  near: {driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}}
Y
x 1 iptables -I INPUT -p tcp --dport 8004 -j DROP
check "0.7" old sb 1 init --advertise-addr "$(v4 1):2377"
check "  deploys" old deploy || lab_end
check "  and leaves all open" eventually 10 is "open open open open open" states
check "this version" eval 'sb_kill 1 && start 1 && eventually 20 sb 1 service ls'
check "  raises the level to $NEW_LEVEL" eventually 20 has "\"SwarmboxLevel\":$NEW_LEVEL" \
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/swarm
check "  and all stays open" always 3 is "open open open open open" states
check "the next deploy" deploy
for line in 'p_db: this deploy closes port 5432/tcp on all nodes' 'p_routed: from this deploy on, it can no longer connect out' \
	'p_web: this deploy closes port 8002/tcp for IPv6' "p_web: from this deploy on, the host's firewall can block its ports" \
	'p_bound: this deploy closes port 8003/tcp at all addresses but 127.0.0.1'; do
	check "  says: $line" has "$line" cat said
done
check "  and closes it" eventually 10 is "closed closed closed closed closed" states
check "another deploy has nothing to close" eval 'deploy && not has "closes|from this deploy on" cat said'
check "a rollback is not refused" sb 1 service rollback p_db
lab_end
