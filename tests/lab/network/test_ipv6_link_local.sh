#!/bin/bash
# In a network with only IPv6, hosts often also get an address of 169.254.0.0/16 with the global scope: from
# Amazon's DHCP, or with a default route from dhcpcd. A node prefers every other address.
. "$(dirname "$0")/../lib.sh"
LAB_IP=6 lab_begin 2

one=$("$LAB" ip6 1) two=$("$LAB" ip6 2)
for host in 1 2; do
	x $host ip addr add "169.254.1.$host/16" dev eth0 scope global
	x $host ip route add default dev eth0 metric 1000
done
shown() { sb "$1" node inspect -f '{{.Status.State}} {{.ManagerStatus.Addr}}' self; }
second() { sb 1 node inspect "$1" | grep -c '169\.254\.' || true; }

check "init" sb 1 init
check "takes the IPv6 address" eventually 10 is "ready [$one]:2377" shown 1
check "init at an interface" sb 2 init --advertise-addr eth0
check "takes it, too" eventually 10 is "ready [$two]:2377" shown 2
check "that node leaves" sb 2 swarm leave --force
check "and joins the first" sb 2 join --token "$(token 1 worker)" "$one"
check "a service runs on both" sb 1 service create -q --name web --mode global --publish 8080:80 lab/box
for node in h1 h2; do
	check "$node reports no link-local address" is 0 second $node
done
check "it leaves again" sb 2 swarm leave --force
x 2 ip addr add 192.0.2.9/32 dev lo
check "lo has a service address, too" sb 2 init --advertise-addr lo
check "but its name means loopback" eventually 10 is "ready 127.0.0.1:2377" shown 2
check "that swarm ends" sb 2 swarm leave --force
check "an IPv4 node names a data interface" sb 2 init --advertise-addr 192.0.2.9 --data-path-addr eth0
check "and keeps to IPv4 there" has '169\.254\.1\.2' x 2 cat /var/lib/swarmbox/node.json
check "that swarm ends, too" sb 2 swarm leave --force
x 2 ip -6 addr flush dev eth0 scope global
check "without a better address" sb 2 init --advertise-addr eth0
check "the link-local one serves" eventually 10 is "ready 169.254.1.2:2377" shown 2
lab_end
