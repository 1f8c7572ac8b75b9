#!/bin/bash
# Nodes keep the addresses that their operator has named, and wait for them. A second address of
# each host stands for a VPN's; the wire routes to it, so that a node could fall back.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/moving.sh
. "$(dirname "$0")/../moving.sh"
lab_begin 3
vpn() { x "$1" ip addr add "192.0.2.1$1/24" dev eth0; }
vpn 1 && vpn 2
x 0 sh -c 'ip addr add 192.0.2.1/24 dev br0; sysctl -qw net.ipv4.ip_forward=1'
x 1 ip route add 10.208.0.0/16 via 192.0.2.1

check "0.0.0.0 is no data path" fails 'data-path-addr 0.0.0.0: other nodes' sb 1 init --data-path-addr 0.0.0.0
check "init at another port" sb 1 init --listen-addr 192.0.2.11:2477 --advertise-addr 192.0.2.11 --encryption=false
check "which it advertises" has ' 192.0.2.11:2477$' sb 1 swarm join-token worker
check "the pool avoids the host's route" has '"10.176.0.0/24"' sb 1 network inspect ingress
check "a worker joins" sb 2 join --advertise-addr 192.0.2.12 --token "$(token 1 worker)" 192.0.2.11:2477
check "a service" sb 1 service create -q --name web --mode global -p 8080:80 lab/box

addresses() { sb 1 node inspect -f '{{.Status.Addr}}' h1 h2 | xargs; }
tasks() { x 0 curl -sf -m 3 'http://192.0.2.11:8080/cgi-bin/who?[1-2]' | cut -d' ' -f1 | sort -u | wc -l; }
reboot_without_vpn() { "$LAB" crash "$1" && "$LAB" boot "$1" && start "$1"; }
check "both tasks answer" eventually 10 is 2 tasks

check "the manager boots before its VPN" reboot_without_vpn 1
check "health says so" eventually 15 has 'h1.*lacks its address \(192.0.2.11\)' sb 1 health
check "it keeps its address" is "192.0.2.11 192.0.2.12" addresses
check "and its networks send from no other" eventually 15 has 'vxlan .*local 192.0.2.11' x 1 ip -d link
vpn 1
check "with the VPN, both tasks answer" eventually 40 is 2 tasks
check "the problem has ended" eventually 15 not has 'lacks its address' eval 'sb 1 health || :'

"$LAB" crash 2 && "$LAB" boot 2
x 2 setsid -f "$SWARMBOX" manager >"$LAB_TMP/log" 2>&1
check "the worker boots before its VPN, and waits" eventually 15 has 'waiting for it' cat "$LAB_TMP/log"
check "it is not served at its other address" always 12 is "192.0.2.11 192.0.2.12" addresses
vpn 2
check "with the VPN, both tasks answer" eventually 40 is 2 tasks
check "at the named addresses" is "192.0.2.11 192.0.2.12" addresses

check "the worker becomes autonomous" sb 1 node update --autonomous h2
check "  and stores its assignments" eventually 10 x 2 test -s /var/lib/swarmbox/assignments
containers=$(d 1 ps -q && d 2 ps -q)
for original in 2 1; do
	check "a copy of h$original, on a host without its address" copy_node "$original" 3
	check "  is refused" fails "is a clone" start 3
	check "  and named" eventually 10 has "host h3 at $(at 13) is a clone of node h$original" sb 1 health
	check "  and runs nothing" always 7 is 0 running 3
	check "  it leaves" sb 3 leave
	sb_kill 3
done
check "the originals keep their containers" is "$containers" eval 'd 1 ps -q && d 2 ps -q'

"$LAB" crash 2 && "$LAB" boot 2
x 2 setsid -f "$SWARMBOX" manager >"$LAB_TMP/log" 2>&1
check "the autonomous worker runs its task before its VPN" eventually 15 is 1 running 2
vpn 2
check "  and is no clone" eventually 40 is 2 tasks

x 3 sh -ec 'ip link add tun0 type veth peer name tun1; ip addr add 198.51.100.6/24 dev tun0
	ip link set tun0 up; ip link set tun1 up
	ip route add 0.0.0.0/1 dev tun0; ip route add 128.0.0.0/1 dev tun0'
check "a host has OpenVPN's routes" has 'src 198.51.100.6' x 3 ip route get 203.0.113.1
check "  and makes a swarm" sb 3 init
check "  at the address of its default route" has " $(address 3)$" sb 3 swarm join-token worker
lab_end
