#!/bin/bash
# A swarm of one node notices that its tasks reach no names or ports, although the host itself does.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

is_well() { has '^All is well' sb 1 health; }
filter() { x 1 nft "add table inet other; add chain inet other c { type filter hook $1 priority 0; }; add rule inet other c $2"; }
# named WHAT HOOK RULE REGEX: checks that `health` reports the firewall rule until it is removed.
named() {
	check "$1" filter "$2" "$3"
	check "  health names it" eventually 20 has "^warning +node h1: $4" sb 1 health
	check "  it is mended" x 1 nft delete table inet other
	check "  the finding ends" eventually 15 is_well
}
port="at h1 it cannot reach port (8080 of service web|8082 of service once): its tasks' connections"

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a service with a port" sb 1 service create -q --name web -p 8080:80 lab/box
named "a firewall rejects all forwarding, as OpenWrt's does" forward 'ct state new reject' "$port"
check "a network" sb 1 network create -d overlay inner
check "a client in it" sb 1 service create -q --name client --network inner lab/box
check "a server that takes one connection" sb 1 service create -q --name once --restart-condition none \
	-p 8082:82 lab/box nc -l -p 82 -e echo hello
named "it rejects the tasks' packets to their host" input 'iifname "sb-*" ct state new reject' \
	'dns on h1 does not answer tasks in the network inner'
bridge=sb-$(sb 1 network inspect --format '{{.Id}}' inner | cut -c1-12)
named "the bridges are isolated, as by Podman 6" forward "iifname $bridge oifname != $bridge drop" "$port"
check "the port of VXLAN is closed" filter input 'udp dport 4790 drop'
check "  that is no fault" always 20 is_well
check "the server has seen none of the tries" has hello x 0 busybox nc "$("$LAB" ip 1)" 8082
lab_end
