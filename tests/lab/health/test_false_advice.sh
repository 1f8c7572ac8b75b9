#!/bin/bash
# Faults that look like a firewall or a stopped daemon: a host that returns, a VPN that takes all traffic,
# and a path that drops large packets. `health` and `network doctor` must not give the wrong advice.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

state_of_h2() { sb 1 node inspect -f '{{.Status.State}}' h2; }
is_well() { has '^All is well' sb 1 health; }
blames_no_firewall() {
	local report
	report=$(sb 1 health 2>&1)
	not has 'firewall|ufw' echo "$report"
}
# Keeps the tunnel busy, as a service's own clients do.
keep_calling() {
	d "$1" exec -d "$(d "$1" ps -q -f name=web)" sh -c 'while :; do ping -c 1 -W 1 "$0"; sleep 1; done' \
		"$(d "$2" inspect -f '{{.NetworkSettings.Networks.front.IPAddress}}' "$(d "$2" ps -q -f name=web)")"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "join" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a network" sb 1 network create -d overlay front
check "a service" sb 1 service create -q --name web --mode global --network front -p 8080:80 lab/box
check "  whose tasks call each other" eval 'keep_calling 1 2 && keep_calling 2 1'
check "all is well" eventually 20 is_well

check "a host is cut off" "$LAB" cut 2
check "  and counts as down" eventually 30 is down state_of_h2
lab_pause 10 # until the tunnels have given up, too
check "it returns" "$LAB" heal 2
check "  and no firewall is blamed" always 45 blames_no_firewall
check "  all is well" eventually 30 is_well

# Imitates Tailscale with an exit node. Only the lab's own subnet bypasses the VPN.
check "a VPN takes the traffic of host 2" x 2 sh -ec "ip link add vpn type veth peer name vpn-end
	ip addr add 100.64.0.2/32 dev vpn; ip link set vpn up; ip link set vpn-end up
	ip route add default dev vpn table 52; ip route add throw $("$LAB" ip 1 | sed 's/[0-9]*$/0/')/24 table 52
	ip rule add lookup 52 priority 5270"
check "  health names it" eventually 30 has 'node h2: its routes send .* from its address 100.64.0.2. A VPN' sb 1 health
check "  also after a change, which starts the probes" sb 1 service update -q --label-add changed=yes --publish-add 8081:80 -d web
check "  and blames no firewall" always 25 blames_no_firewall
check "the VPN ends" x 2 ip link del vpn
check "  and so does the finding" eventually 40 is_well

check "the path drops large packets" x 1 nft 'add table ip path
	add chain ip path c { type filter hook prerouting priority -450; }
	add rule ip path c iifname eth0 meta length > 1200 drop
	add chain ip path d { type filter hook postrouting priority 300; }
	add rule ip path d oifname eth0 meta length > 1200 drop'
check "  the doctor suspects the MTU" eventually 30 has 'MTU of the path' sb 1 network doctor
sb_signal 2 KILL "$DAEMON" # a new session needs large packets
check "  also when the node cannot connect any more" eval 'start 2; eventually 40 is down state_of_h2'
check "  although swarmbox runs there" has 'may drop large packets' sb 1 network doctor
lab_end
