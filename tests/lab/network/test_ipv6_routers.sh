#!/bin/bash
# A host with only IPv6 depends on its router: for its default route, and for DNS. It must keep both
# beside a network with IPv6. A third host has turned IPv6 off.
. "$(dirname "$0")/../lib.sh"
LAB_IP="46 6 4" lab_begin 3

x 0 ip addr add fe80::1/64 dev br0 nodad
x 2 sysctl -qw net.ipv6.conf.all.forwarding=0 net.ipv6.conf.eth0.accept_ra=1
x 3 sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
one=$("$LAB" ip6 1)

# Advertises a default route on the interface: at once, or for each solicitation.
ROUTER='
import socket, struct, sys
index = socket.if_nametoindex(sys.argv[1])
s = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
for option in socket.IPV6_MULTICAST_HOPS, socket.IPV6_UNICAST_HOPS:
    s.setsockopt(socket.IPPROTO_IPV6, option, 255)
advert = struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 600, 0, 0)
if sys.argv[2] == "now":
    s.sendto(advert, ("ff02::1", 0, 0, index))
    sys.exit()
s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP,
             socket.inet_pton(socket.AF_INET6, "ff02::2") + struct.pack("I", index))
while True:
    question, host = s.recvfrom(999)
    if question[0] == 133:
        s.sendto(advert, host)'
NAME_SERVER='
import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.bind(("fe80::1", 53, 0, socket.if_nametoindex("br0")))
while True:
    q, host = s.recvfrom(999)
    s.sendto(q[:2] + bytes.fromhex("81800001000100000000") + q[12:q.index(0, 12) + 5] +
             bytes.fromhex("c00c00010001000000090004c0000235"), host)'
routes() { x 2 ip -6 route show proto ra; }
task() { d 2 ps -q --filter label=com.docker.swarm.service.name=six; }
task_advertises() {
	x 2 nsenter -t "$(d 2 inspect -f '{{.State.Pid}}' "$(task)")" -n python3 -c "$ROUTER" eth0 now &&
		sleep 1 && routes
}

check "init by IPv4" sb 1 init
check "the manager shows its IPv6 address, for machines" eventually 10 is "$one" \
	sb 1 node inspect -f '{{.Description.SwarmboxSecondAddress}}' self
check "a host with only IPv6 joins" sb 2 join --token "$(token 1 worker)" "$one"
check "a host without IPv6, too" sb 3 join --token "$(token 1 worker)" "$(address 1)"
check "a network with IPv6" sb 1 network create -d overlay --ipv6 six
check "a service in it" sb 1 service create -q --name six --network six \
	--constraint node.hostname==h2 lab/box
check "its node still takes advertisements" is 2 x 2 sysctl -n net.ipv6.conf.eth0.accept_ra
check "a service on the third host" sb 1 service create -q --name four --publish 8080:80 \
	--constraint node.hostname==h3 lab/box
check "is isolated in IPv6" eventually 10 has within_ingress x 3 nft list table ip6 swarmbox

bridge=sb-$(sb 1 network inspect -f '{{.Id}}' six | cut -c -12)
x 2 sysctl -qw "net.ipv6.conf.$bridge.accept_ra=2"
check "a task cannot become the host's router" eventually 10 is '' task_advertises
check "IPv6 is closed for clients" sb 1 swarm update --ipv6=false
sb_kill 2
x 2 nft delete table ip6 swarmbox
check "without our rules it could" eventually 10 has "^default .*$bridge" task_advertises

"$LAB" crash 2
"$LAB" boot 2
check "after a boot, the engine forwards first" eventually 20 is 1 \
	x 2 sysctl -n net.ipv6.conf.all.forwarding
x 2 sysctl -qw net.ipv6.conf.eth0.accept_ra=1
x 0 timeout $((120 + 3 * PATIENCE_S)) python3 -c "$ROUTER" br0 asked &
disown
check "the router listens" eventually 5 has ff02::2 x 0 ip -6 maddr show dev br0
check "the host has no route from it" is '' routes
check "the node starts" start 2
check "and gets that route" eventually 10 has '^default via fe80:.* dev eth0' routes
check "the manager lets it in, although IPv6 is closed" eventually 30 has . task

x 0 timeout $((60 + 3 * PATIENCE_S)) python3 -c "$NAME_SERVER" &
disown
x 2 sh -c 'echo "nameserver fe80::1%eth0" >/run/router.conf'
x 2 timeout $((60 + 3 * PATIENCE_S)) "$SWARMBOX" dns --resolv-conf /run/router.conf \
	--listen 127.0.0.9 2>/dev/null &
disown
check "dns asks a server at a link-local address" eventually 10 has 192.0.2.53 \
	x 2 busybox nslookup -type=a example.org 127.0.0.9
lab_end
