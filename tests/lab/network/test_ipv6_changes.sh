#!/bin/bash
# A host with only IPv6 joins a swarm that has run on IPv4. Then hosts reboot, and its address is
# tentative, late or new. As on real hosts, its default route stays while it lacks an address.
. "$(dirname "$0")/../lib.sh"
LAB_IP="46 46 6" lab_begin 3 --experimental --ip6tables # as from Docker 27 on

CLIENT=2001:db8:7::7 # outside, behind the hosts' default route
x 0 ip addr add $CLIENT/128 dev lo
x 0 ip addr add fe80::1/64 dev br0 nodad
one=$("$LAB" ip6 1) three=$("$LAB" ip6 3)

task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=web" | head -1; }
in_task() { d "$1" exec "$(task "$1")" "${@:2}"; }
address_in() { d "$1" inspect -f "{{(index .NetworkSettings.Networks \"$2\").$3}}" "$(task "$1")"; }
mtus() { in_task "$1" sh -c 'cat /sys/class/net/eth*/mtu | sort | xargs'; }
inside() { x "$1" nsenter -t "$(d "$1" inspect -f '{{.State.Pid}}' "$(task "$1")")" -n "${@:2}"; }
pings() { inside "$1" busybox ping -c 1 -W 1 -s 4000 "$(address_in "$2" "$3" IPAddress)"; }
well() { has '^All is well' sb 1 health; }
shown() { sb 1 node inspect -f '{{.Status.State}} {{.ManagerStatus.Addr}}' h3; }
reboot_host() {
	"$LAB" crash "$1" && "$LAB" boot "$1" &&
		x "$1" ip -6 route replace default via fe80::1 dev eth0
}
is_podman() { [[ ${LAB_ENGINE:-} == *podman* ]]; }
drain_once() {
	sb 1 node update --availability drain --wait "h$1" || return
	# Podman keeps a network while an ended container belongs to it.
	! is_podman || {
		d "$1" container prune -f && eventually 15 has 1430 d "$1" network inspect six &&
			eventually 15 has 1430 d "$1" network inspect 0-ingress
	} || return
	sb 1 node update --availability active "h$1"
}

# ---- the first IPv6 node ----

check "a port needs brackets" fails "needs brackets: \[$one\]:2377" \
	sb 1 init --advertise-addr "$one:2377"
check "init by IPv4, with both paths" sb 1 init --encryption=false
manager=$(token 1 manager)
check "a second manager" sb 2 join --token "$manager" "$(address 1)"
check "a network with IPv6" sb 1 network create -d overlay --ipv6 six
check "an encrypted one" sb 1 network create -d overlay --opt encrypted secret
check "a service" sb 1 service create -q --name web --mode global --network six --network secret \
	--publish 8080:80 lab/box
check "with the MTUs for IPv4" is "1370 1450 1450" mtus 1
check "a host with only IPv6 joins" sb 3 join --token "$manager" "$one"
check "its task has the MTUs for IPv6" eventually 15 is "1358 1430 1430" mtus 3
check "the older tasks go on" is "1370 1450 1450" mtus 1
for device in $(x 1 sh -c 'cd /sys/class/net; ls -d sv-*'); do x 1 ip link del "$device"; done
check "and exchange full packets through new devices" eventually 10 pings 1 2 six
check "health says what to do" eventually 60 has "no full ones.*drain each older node" sb 1 health
check "a drain" drain_once 1
check "gives that node the new MTUs" eventually 20 is "1358 1430 1430" mtus 1
if is_podman; then
	check "another drain" drain_once 2
else
	check "a reboot" reboot_host 2
	check "and a start" start 2
fi
check "the other node has them, too" eventually 30 is "1358 1430 1430" mtus 2
for network in six secret; do
	for i in 1 2; do
		check "full packets pass between hosts $i and 3 in $network" eventually 15 \
			pings "$i" 3 "$network"
	done
done
for i in 1 2 3; do in_task "$i" dd if=/dev/zero of=/www/big bs=1M count=1 2>/dev/null; done
sizes() {
	for _ in 1 2 3; do
		x 0 curl -sg -m 5 --interface "$CLIENT" "http://[$three]:8080/big" | wc -c
	done | sort -u
}
check "and through the new node's port" eventually 10 is 1048576 sizes
check "all is well" eventually 60 well
check "a task's IPv6 address has a name" has '^web\..*\.six$' \
	sb 1 dns query "$(address_in 3 six GlobalIPv6Address)"

check "a network with the hosts' prefix" sb 1 network create -d overlay --ipv6 --subnet fd77::/64 lan
check "gets a task" sb 1 service create -d --name lan --network lan --constraint node.hostname==h3 \
	--restart-condition none lab/box
check "which fails" eventually 15 has "interface eth0 is in fd77::/64" sb 1 service ps --no-trunc lan
check "it is removed" sb 1 service rm lan

# ---- the node's address; the bridge of six has one all the time ----

check "a reboot" reboot_host 3
x 3 sh -c "ip addr del $three/64 dev eth0; sysctl -qw net.ipv6.conf.eth0.dad_transmits=6
	ip addr add $three/64 dev eth0; ip addr add fd77::3:3/64 dev eth0 nodad"
check "the node starts while its address is tentative" start 3
check "the address gets ready" eventually 10 is "" x 3 ip -6 addr show dev eth0 tentative
check "the node has kept it" eventually 15 is "ready [$three]:2377" shown
x 3 sh -c "ip addr del fd77::3:3/64 dev eth0; ip addr del $three/64 dev eth0"
check "without an address, it takes no bridge's" always 3 not has 'address is now' \
	x 3 cat /run/swarmbox/swarmbox.log
x 3 sh -c 'sysctl -qw net.ipv6.conf.eth0.dad_transmits=1; ip addr add fd77::3:4/64 dev eth0'
check "but the next one of its interface" eventually 20 is "ready [fd77::3:4]:2377" shown
for network in six secret; do
	check "its task is reached in $network" eventually 30 pings 1 3 $network
done
check "all is well" eventually 60 well
lab_end
