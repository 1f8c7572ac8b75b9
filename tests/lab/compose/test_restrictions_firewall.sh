#!/bin/bash
# Engines that stay out of the firewall, in both families or in IPv6: each host's chain INPUT decides
# about published ports, as under Compose. Hosts 1 and 2 are a swarm whose tasks run on host 2; host 3 runs
# Compose. Without encryption, lb would relay through the other node's lb.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/restrictions.sh"
pinned_find COMPOSE docker-compose
LAB_IP=46 lab_begin 3
THEIRS=3

# configure HOST JSON: restarts its engine with that daemon.json.
configure() { "$LAB" stop "$1" && echo "$2" >"$("$LAB" dir "$1")/etc-docker/daemon.json" && "$LAB" start "$1"; }
for i in 1 2 3; do configure $i '{"iptables": false}' || exit 1; done

# rule -I|-D HOST: closes the project's ports, or opens them again.
rule() {
	local tables protocol
	for tables in iptables ip6tables; do
		for protocol in tcp udp; do
			x "$2" "$tables" "$1" INPUT -p "$protocol" --dport 8001:8004 -j DROP || return
		done
	done
}
probe_ports() {
	agree "$1" "TCP" tcp 0 @4 8001
	agree "$1" "  by IPv6" tcp 0 @6 8001
	agree "$1" "  into a network with IPv6" tcp 0 @6 8004
	agree "$1" "UDP" udp 0 @4 8002
}

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
{ write_box 2 && cat; } >compose.yaml <<'Y'
services:
  web: {<<: *box, ports: ["8001:80"]}
  datagrams: {<<: *udp, ports: ["8002:81/udp"]}
  direct: {<<: *box, ports: [{target: 80, published: 8003, mode: host}]}
  dual: {<<: *box, networks: [dual], ports: ["8004:80"]}
networks:
  dual: {enable_ipv6: true, ipam: {config: [{subnet: "fd00:9::/64"}]}}
Y
check "a swarm" swarm_begin --encryption=false || lab_end
check "up" ours up -d --wait
check "  under Compose" theirs up -d --wait || lab_end
HOSTS="1 2 3" probe_ports open
HOSTS="2 3" agree open "host mode" tcp 0 @4 8003

check "the tasks' hosts close the ports" eval 'rule -I 2 && rule -I 3'
HOSTS="2 3" probe_ports closed
HOSTS="2 3" agree closed "host mode" tcp 0 @4 8003
HOSTS=1 probe_ports open
HOSTS=2 agree open "a service's name" fetch @ direct http://web/cgi-bin/who
vip=$(sb 1 service inspect -f '{{(index .Endpoint.VirtualIPs 0).Addr}}' p_web)
check "  is its virtual IP" has "Address: ${vip%/*}\$" inside 2 direct nslookup -type=a web

check "only the other node closes them" eval 'rule -D 2 && rule -I 1'
HOSTS=1 probe_ports closed
HOSTS=2 probe_ports open
check "its daemon restarts without an engine" eval '"$LAB" kill 1 && sb_kill 1 && start 1'
check "  and they stay closed" always 5 is closed tcp 0 "$(v4 1)" 8001
check "its engine stays out of ip6tables alone" configure 1 '{"ip6tables": false}'
check "  so IPv4 passes INPUT" eventually 20 is open tcp 0 "$(v4 1)" 8004
check "  and IPv6 does not" is closed tcp 0 "$(v6 1)" 8004

# engines JSON: hosts 1 and 3, which close the ports, get that daemon.json.
engines() { configure 1 "$1" && configure 3 "$1" && theirs up -d --wait; }
check "engines with ip6tables, as from Docker 27 on" engines '{"experimental": true, "ip6tables": true}'
HOSTS="1 3" agree open "  IPv6 passes INPUT into a network with IPv6" tcp 0 @6 8004
HOSTS="1 3" agree closed "  but not into another" tcp 0 @6 8001
check "engines with the defaults of Docker 26" engines '{}'
HOSTS="1 3" agree open "  IPv4 passes INPUT" tcp 0 @4 8004
HOSTS="1 3" agree closed "  IPv6 does not" tcp 0 @6 8004
check "  nor for a service outside of projects" eval 'ours rm -sf direct &&
	sb 1 service create -q --name plain --network p_dual --constraint node.hostname==h2 -p 8003:80 lab/box'
HOSTS=1 agree open "  which answers by IPv4" tcp 0 @4 8003
HOSTS=1 agree closed "  and not by IPv6" tcp 0 @6 8003
check "the hosts open the ports" eval 'rule -D 1 && rule -D 3'
HOSTS="1 3" agree open "  IPv6" tcp 0 @6 8004
HOSTS=1 agree open "  also for that service" tcp 0 @6 8003
lab_end
