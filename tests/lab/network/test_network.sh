#!/bin/bash
# Containers on all hosts talk as if on one, and each node answers each published port, with the
# client's own address. As on real hosts, the engines' firewalls drop what is forwarded. With LAB_IP=6,
# the hosts and the client have only IPv6, and the network `shop` has both families.
. "$(dirname "$0")/../lib.sh"
forwarding=()
[ $WIRE = 4 ] || forwarding=(--experimental --ip6tables)        # as from Docker 27 on
lab_begin 3 --live-restore "${forwarding[@]}"

CLIENT=192.0.2.7                        # outside, behind the hosts' default route
SEEN=$CLIENT with_ipv6=()
[ $WIRE = 4 ] || CLIENT=2001:db8:7::7 SEEN=[2001:db8:7::7 with_ipv6=(--ipv6)
x 0 ip addr add $CLIENT dev lo

# Engines create some empty tables with their first container.
before() { x "$1" sh -c '{ iptables-save; ip6tables-save; } | grep -E "^(-A|:.* - )"; nft list tables | grep -vE "raw|netavark"; ip -o link | cut -d: -f2 | cut -d@ -f1'; }
for i in 1 2 3; do
	x $i iptables -P FORWARD DROP
	x $i ip6tables -P FORWARD DROP
	# Docker adds some rules of its own with its first IPv6 network, and keeps them.
	if [ $WIRE = 6 ]; then
		d $i network create --ipv6 --subnet fd00:f1::/64 first >/dev/null
		d $i network rm first >/dev/null
	fi
	before $i >"$LAB_TMP/before$i"
done

# task I SERVICE: its container on host I. in_task I SERVICE CMD...: runs in the container.
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2" | head -1; }
in_task() { d "$1" exec "$(task "$1" "$2")" "${@:3}"; }
own() { in_task "$1" "$2" ip -4 -o addr show | grep -oE '10\.[0-9.]+/' | tr -d / | sort; }

check "init" sb 1 init --advertise-addr "$(address 1)" \
	--default-addr-pool 10.60.0.0/16 --default-addr-pool-mask-length 26
check "it uses the pool" has '"10.60.0.0/16".*:26,' \
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/swarm
worker=$(token 1 worker)
check "a worker joins" join 2 --token "$worker" "$(address 1)"
check "and another" join 3 --token "$worker" "$(address 1)"
check "a network" sb 1 network create -d overlay "${with_ipv6[@]}" shop
# Podman does not tell a built image from a pulled one. For a tag, the doctor would report that the
# registry does not answer.
box=lab/box
if d 1 version | grep -q Podman; then box=$(d 1 image inspect -f '{{.Id}}' lab/box); fi
check "a service with a task on each of two hosts" sb 1 service create --name web --replicas 2 \
	--network shop --publish 8080:80 --constraint node.hostname!=h3 "$box"
check "both run" eventually 20 is "1 1" bash -c "echo \$('$LAB' d 1 ps -q | wc -l) \$('$LAB' d 2 ps -q | wc -l)"


one=$(in_task 1 web hostname) two=$(in_task 2 web hostname)
shop() { own "$1" web | tail -1; }      # its address there; the other is for published ports
check "a task reaches the other by its address" eventually 5 \
	has "^$two $(shop 1)" in_task 1 web timeout 4 wget -q -O - "http://$(shop 2)/cgi-bin/who"
check "and back" has "^$one $(shop 2)" in_task 2 web timeout 4 wget -q -O - "http://$(shop 1)/cgi-bin/who"

vip=$(sb 1 service inspect web | grep -oP '"Addr": ?"\K[^/"]*' | head -1)
spread() { in_task 1 web sh -c "for n in 1 2 3 4; do timeout 4 wget -q -O - http://$vip/cgi-bin/who; done" | cut -d' ' -f1 | sort -u; }
check "the virtual IP leads to both" eventually 5 is "$(printf '%s\n' "$one" "$two" | sort)" spread

outside() { x 0 bash -c 'for n in 1 2 3 4; do curl -sg -m 2 --interface '$CLIENT' "http://'"$("$LAB" ip "$1")"':8080/cgi-bin/who"; done' | sort -u; }
seen=$(printf '%s\n' "$one $SEEN" "$two $SEEN" | sort)
for i in 1 2 3; do
	check "host $i answers the published port, and the tasks see the client" eventually 5 is "$seen" outside $i
done
check "so does 127.0.0.1" has "^($one|$two) " x 1 curl -s -m $((2 + PATIENCE_S)) http://127.0.0.1:8080/cgi-bin/who

check "a service with a UDP port" sb 1 service create --name udp --publish 9000:9000/udp \
	${with_ipv6:+--network shop} --constraint node.hostname==h2 "$box"
x 2 nsenter -t "$(d 2 inspect -f '{{.State.Pid}}' "$(task 2 udp)")" -n timeout $((60 + 3 * PATIENCE_S)) python3 -c '
import socket
s = socket.socket(socket.AF_INET'"${with_ipv6:+6}"', socket.SOCK_DGRAM); s.bind(("", 9000))
while 1: a = s.recvfrom(99)[1]; s.sendto(a[0].encode(), a)' >/dev/null 2>&1 &
disown
datagram() {
	x 0 python3 -c "
import socket
s = socket.socket(socket.AF_INET${with_ipv6:+6}, socket.SOCK_DGRAM); s.settimeout(1); s.bind(('$CLIENT', 0))
s.sendto(b'?', ('$(bare_address "$1")', 9000)); print(s.recv(99).decode())"
}
for i in 1 2 3; do
	check "it answers through host $i, and sees the client" eventually 15 is $CLIENT datagram $i
done
check "it is removed" sb 1 service rm udp

# The doctor's sentences, each with its host.
doctor() { sb 1 network doctor | grep -v '^ '; }
check "the doctor finds nothing" is "3 nodes checked, 0 problems found" doctor
x 1 $WIRE_TABLES -I INPUT -p udp --dport 2377 -s "$(bare_address 2)" -j DROP
x 2 iptables -I INPUT -i sb-+ -p udp --dport 53 -j DROP
x 3 $WIRE_TABLES -I OUTPUT -p tcp --dport 2377 --syn -j DROP
# Host 3's link loses full datagrams. A virtual link passes whole batches, so the hosts send none.
for i in 1 2 3; do x $i ip link set eth0 gso_max_segs 1; done
narrow() {
	x "$1" nft "add table netdev narrow; add chain netdev narrow c { type filter hook ingress device $2 priority 0; }
		add rule netdev narrow c meta l4proto udp meta length > 1400 drop"
}
narrow 0 v3 && narrow 3 eth0
check "it says what is wrong" is "h1: it receives small packets from h3, but no full ones
h1: its containers in encrypted networks cannot reach those on h2
h2: it receives small packets from h3, but no full ones
h2: its containers cannot reach those on h1
h2: its containers get no answer from dns in the network shop
h3: it cannot connect to the manager at $(address 1): no answer
h3: it receives small packets from h1, but no full ones
h3: it receives small packets from h2, but no full ones" eval 'doctor | grep ^h | sort'
x 1 $WIRE_TABLES -D INPUT 1
x 2 iptables -D INPUT 1
x 3 $WIRE_TABLES -D OUTPUT 1
for i in 0 3; do x $i nft delete table netdev narrow; done
x 2 nft 'add table ip mine; add chain ip mine f { type filter hook forward priority 0; }; add rule ip mine f drop'
check "and that a rule of the user drops packets" has "h1: its containers cannot reach those on h2" doctor
x 2 nft delete table ip mine
check "a connection that fails at once is a problem, too" has "^tcp 127.0.0.1:2377: Network.* unreachable" \
	unshare -n "$SWARMBOX" doctor --connections /dev/null "" 127.0.0.1:2377

answers() { x 0 curl -sf -m $((1 + PATIENCE_S)) "http://$("$LAB" ip 1):8080/cgi-bin/who"; }
check "the managers are patient" sb 1 swarm update --dispatcher-heartbeat 60s
far=$(ingress_address 2 web)
[ $WIRE = 4 ] || far=$(d 2 inspect -f '{{.NetworkSettings.Networks.shop.GlobalIPv6Address}}' "$(task 2 web)")
check "connections go to the other host's task" has '^[1-9]' attempts 1 "$far" answers
check "a host falls silent" "$LAB" cut 2
at_once() {
	x 0 bash -c 'for n in 1 2 3 4 5 6; do curl -sf -m '$((9 + PATIENCE_S))' "http://$1:8080/cgi-bin/who" & done; wait' at_once "$("$LAB" ip 1)" | wc -l
}
check "connections begun at that moment get another task" is 6 at_once
check "soon no connection goes there" eventually 1 is 0 attempts 1 "$far" answers
check "it is back" "$LAB" heal 2
check "and gets connections again" eventually 5 has "^$two" answers

# Such an engine puts its own firewall chains first when it starts again.
check "an engine stops" "$LAB" stop 2
check "and starts" "$LAB" start 2
for i in 1 2; do
	check "host $i still answers with both tasks" eventually 15 is "$seen" outside $i
done
own_host=$("$LAB" ip 2)
[ $WIRE = 4 ] || own_host='$(ip route | awk "/^default/ {print \$3}")'
check "a container outside of the swarm gets an answer, too" eventually 5 \
	has . d 2 run --rm lab/box sh -c "timeout 4 wget -q -O - http://$own_host:8080/cgi-bin/who"

# name I SERVICE NAME: the addresses that a task of the service on host I gets for the name.
name() {
	in_task "$1" "$2" timeout 8 nslookup -type=a "$3" |
		sed -n '/^Name:/,$s/^Address[^:]*: *\([0-9.]*\).*/\1/p' | sort | xargs
}
check "a network that the service does not share" sb 1 network create -d overlay back
check "with a service of its own" sb 1 service create --name db --network back --hostname 'db{{.Task.Slot}}' \
	--constraint node.hostname==h1 lab/box
check "and one in both" sb 1 service create --name api --network shop --network back \
	--constraint node.hostname==h2 lab/box
check "a service's name means its virtual IP" eventually 5 is "$vip" name 1 web web
check "dns query says the same on a node" is "$vip" x 2 "$SWARMBOX" dns query web.shop
check "also without the network" is "$vip" x 2 "$SWARMBOX" dns query web
check "tasks.NAME means its tasks" eventually 5 is "$( (shop 1; shop 2) | sort | xargs)" name 2 web tasks.web
check "a task in both networks knows both names" eventually 5 \
	has . bash -c "$(declare -f name in_task task d); LAB='$LAB'; name 2 api db | grep . && name 2 api web | grep ."
check "a service whose task cannot start" sb 1 service create -d --name idle --constraint node.hostname==none \
	--network name=shop,alias=later lab/box
check "has its alias, and refuses at once" eventually 5 has refused in_task 1 web timeout 4 wget -q -O - http://later/
check "a service with 0 replicas" sb 1 service create -d --name zero --replicas 0 -p 96:80 --network shop lab/box
check "has a name, too" eventually 5 has refused in_task 1 web timeout 4 wget -q -O - http://zero/
x 0 sysctl -qw net.ipv4.tcp_ecn=1
check "and its port refuses" eventually 5 has refused x 0 bash -c ": </dev/tcp/$(bare_address 3)/96"
in_task 2 web httpd -p 81 -h /etc
check "if one task refuses a connection, the other gets it" in_task 2 api sh -ec \
	"for n in 1 2; do timeout $((4 + PATIENCE_S)) wget -q -O /dev/null http://web:81/passwd; done"
check "if both refuse, the client learns it" has refused in_task 2 api timeout $((2 + PATIENCE_S)) wget -q -O - http://web:82/
check "a task's own address refuses at once" has refused in_task 2 api timeout $((1 + PATIENCE_S)) wget -q -O - "http://$(shop 1):82/"
check "hostnames on other nodes resolve" has . name 2 api db1
check "also the engine's default" has . name 2 api "$one"
check "a task whose hostname is another service's name" sb 1 service create --name twin --hostname api \
	--publish 80 --constraint node.hostname==h1 lab/box
check "is not mistaken for it through the ingress network" is "$(name 2 api api.shop)" name 1 web api
if d 1 version | grep -q Podman; then
	skip "the engine alone has no address" "Podman has no empty range of addresses"
else
	check "the engine alone has no address for a container" has 'no available IPv4' d 1 run --rm --network shop lab/box true
fi
check "other networks' names do not resolve" has NXDOMAIN in_task 1 web nslookup -type=a db
check "a task reaches another by its service's name" eventually 5 \
	has "^$(in_task 1 db hostname)" in_task 2 api timeout 4 wget -q -O - http://db/cgi-bin/who

# within I SERVICE CMD...: runs a program of the host in the task's network, with all rights.
within() { x "$1" nsenter -t "$(d "$1" inspect -f '{{.State.Pid}}' "$(task "$1" "$2")")" -n "${@:3}"; }
check "a task in another network cannot use the virtual IP" exits '7|28' within 1 db curl -s -m 0.5 "http://$vip/"
[ $WIRE = 4 ] || x 0 ip addr add 192.0.2.7 dev lo
x 0 ip route add "$vip" via ${with_ipv6:+inet6} "$(bare_address 1)" dev br0
check "nor can a neighbour of the host" exits '7|28' x 0 curl -s -m 0.5 "http://$vip/"
x 1 busybox httpd -p 127.0.0.1:8099
within 1 db sh -c 'sysctl -qw net.ipv4.conf.all.route_localnet=1; ip addr flush lo'
check "a task cannot reach the host's 127.0.0.1" exits '7|28' within 1 db curl -s -m 0.5 http://127.0.0.1:8099/
# injected CMD...: how many of one VXLAN packet from there enter the network `back` on host 2.
injected() {
	local device=sv-$(sb 1 network inspect --format '{{.Id}}' back | cut -c1-12) id
	[ $WIRE = 4 ] || ! x 2 test -e "/sys/class/net/s6${device#sv}" || device=s6${device#sv}
	id=$(x 2 ip -d link show "$device" | grep -oP 'vxlan id \K\d+')
	x 2 nft "add table netdev t; add chain netdev t c { type filter hook ingress device $device priority 0; }
		add rule netdev t c ether type 0x4242 counter"
	"$@" python3 -Sc "import socket; socket.socket(socket.AF_INET${with_ipv6:+6}, 2).sendto(
		(8 << 56 | $id << 8).to_bytes(8, 'big') + b'B' * 60, ('$(bare_address 2)', 4789))"
	x 2 nft list table netdev t | grep -oP 'packets \K\d+'
	x 2 nft delete table netdev t
}
check "no plain packet enters an encrypted network" is 0 injected x 1
check "the swarm turns to plain VXLAN" sb 1 swarm update --encryption=false
check "a node can send packets into a network" is 1 injected x 1
check "a stranger cannot" is 0 injected x 0
check "nor can a task in another network" is 0 injected within 1 web
check "the swarm encrypts again" sb 1 swarm update --encryption

x 3 nft delete table ip${with_ipv6:+6} swarmbox
x 3 iptables -D DOCKER-USER 1 2>/dev/null      # Podman has no such chain
x 3 sh -c 'ip -br link | grep -o "^s[bv6]-[a-z0-9]*" | xargs -I % ip link set % down'
check "rules and interfaces that another program removes come back" eventually 10 is "$seen" outside 3
check "the other services are removed" sb 1 service rm db api twin idle zero

check "a network for containers, too" sb 1 network create -d overlay --attachable --ipv6 \
	--subnet 10.61.0.0/24 --subnet fd00:61::/64 open
check "each network has its own VXLAN id" fails "VXLAN id" sb 1 network create -d overlay --subnet 18.61.0.0/24 twin
check "a service in it" sb 1 service create --name site --network open \
	--constraint node.hostname==h1 lab/box
check "a container on a worker joins it" api 3 run -d --name c3 --network open --network-alias box lab/box
check "and one on the manager" api 1 run -d --name c1 --network open lab/box
check "a container that runs already" d 2 run -d --name c2 lab/box
check "is connected" api 2 network connect open c2
# asks I CONTAINER NAME: what the server of that name says.
asks() { d "$1" exec "$2" timeout 4 wget -q -O - "http://$3/cgi-bin/who"; }
three=$(d 3 exec c3 hostname)
check "a container reaches another host's by its name" eventually 5 has "^$three" asks 1 c1 c3
check "and by its alias" has "^$three" asks 1 c1 box
check "a task does so, too" has "^$three" in_task 1 site timeout 4 wget -q -O - http://c3/cgi-bin/who
check "a container reaches a service" eventually 5 has "^$(in_task 1 site hostname)" asks 3 c3 site
if d 2 version -f '{{.Server.Version}}' | grep -q '^28'; then
	skip "and the container that was connected later" "Docker 28 ignores its MAC address"
else
	check "and the container that was connected later" eventually 5 has "^$(d 2 exec c2 hostname)" asks 3 c3 c2
fi
address6() { d "$1" inspect -f '{{.NetworkSettings.Networks.open.GlobalIPv6Address}}' "$2"; }
check "they have IPv6 addresses" has '^fd00:61::a3d:' address6 3 c3
check "which answer" eventually 5 has "^$three" asks 1 c1 "[$(address6 3 c3)]"
check "and names" eventually 5 has "$(address6 3 c3)" d 1 exec c1 nslookup -type=aaaa c3
address4() { d "$1" inspect -f '{{.NetworkSettings.Networks.open.IPAddress}}' "$2"; }
freed=$(address4 3 c3)
check "a removed container" api 3 rm -f c3
again() { api "$1" run --rm --network open lab/box ip -4 -o addr show | grep -oE '10\.61[0-9.]+' | head -1; }
check "leaves its address to the next" eventually 5 is "$freed" again 2
open=$(api 1 network ls -q --filter name=open)
check "a container leaves, by the network's id" api 2 network disconnect "$open" c2
check "has no name" eventually 5 has NXDOMAIN d 1 exec c1 nslookup -type=a c2
check "other networks refuse containers" has 'network shop not manually attachable' \
	api 1 run --rm --network shop lab/box true
check "the containers are removed" eval 'd 1 rm -f c1 && d 2 rm -f c2'
check "the service is removed" sb 1 service rm web site
for i in 1 2; do
	check "and with its last task the network, on host $i" eventually 10 not has ': s[bv6]-' x $i ip -o link
done
check "the swarm forgets it" eventually 5 sb 1 network rm shop back open
check "workers leave" sb 3 leave
check "workers leave" sb 2 leave
check "the manager leaves" sb 1 leave --force
same() { diff "$LAB_TMP/before$1" <(before "$1"); }
for i in 1 2 3; do
	check "nothing of ours is left in host $i's network" eventually 5 same $i
done
lab_end
