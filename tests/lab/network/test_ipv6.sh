#!/bin/bash
# A swarm of a host with both families, one with only IPv6 and one with only IPv4, and clients of
# both. As on real hosts, the firewalls drop what is forwarded. Only one network is encrypted, so
# that both paths are tried.
. "$(dirname "$0")/../lib.sh"
LAB_IP="46 6 4" lab_begin 3 --experimental --ip6tables # as from Docker 27 on

CLIENT=2001:db8:7::7 # outside, behind the hosts' default route
x 0 ip addr add $CLIENT/128 dev lo
x 0 ip addr add 2001:db8:7::8/128 dev lo
x 0 ip addr add 2001:db8:8::7/128 dev lo
for i in 1 2; do x $i ip6tables -P FORWARD DROP; done
one=$("$LAB" ip6 1) two=$("$LAB" ip6 2)

task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2" | head -1; }
in_task() { d "$1" exec "$(task "$1" "$2")" "${@:3}"; }
# inside I SERVICE CMD...: runs a program of this machine in the task's network namespace.
inside() { x "$1" nsenter -t "$(d "$1" inspect -f '{{.State.Pid}}' "$(task "$1" "$2")")" -n "${@:3}"; }
get() { x 0 curl -sSg -m 3 --interface "$CLIENT" "$@"; }
# names CMD...: runs the request four times, and prints the tasks that answer.
names() { for _ in 1 2 3 4; do "$@" || return; done | cut -d' ' -f1 | sort -u | xargs; }
both() { printf '%s\n' "$(in_task 1 "$1" hostname)" "$(in_task 2 "$1" hostname)" | sort | xargs; }
create() { sb 1 service create -q --mode global --constraint node.hostname!=h3 "$@"; }
well() { has '^All is well' sb 1 health; }

# ---- nodes ----

x 2 ip addr add 2001:db8:2::9/64 dev eth0 nodad preferred_lft 0
check "a deprecated address is not advertised" fails "link-local, temporary or not ready" \
	sb 2 init --advertise-addr 2001:db8:2::9
check "nor a link-local one" fails "link-local" sb 2 init --advertise-addr '[fe80::1]:2377'
x 2 ip addr del 2001:db8:2::9/64 dev eth0
check "init by IPv4" sb 1 init --encryption=false --web --web-addr 0.0.0.0:2378
worker=$(token 1 worker)
check "a zone is refused" fails "must be a manager's IP address or host name" \
	sb 2 join --token "$worker" 'fe80::1%eth0'
check "a name that no server knows, too" has "no manager answers at nowhere.test .*DNS" sb 2 join --token "$worker" nowhere.test
x 2 sh -c "echo '$one manager.test' >>/etc/hosts"
check "a host with only IPv6 joins by a name" sb 2 join --token "$worker" manager.test
check "its address is shown" eventually 10 is "$two" sb 1 node inspect -f '{{.Status.Addr}}' h2
sb_kill 2 TERM
check "it starts again" start 2
check "and finds the manager, whose own address is IPv4" eventually 15 \
	is ready sb 1 node inspect -f '{{.Status.State}}' h2

# ---- networks and ports over IPv6, with tasks that have only IPv4 ----

check "networks" sh -c "'$LAB' x 1 '$SWARMBOX' network create -d overlay plain &&
	'$LAB' x 1 '$SWARMBOX' network create -d overlay --opt encrypted secret"
check "a service in both" create --name web --network plain --network secret --publish 8080:80 \
	--publish '[::1]:8090:80' --publish 9000:9000/udp --label swarmbox.http.host=shop.test \
	--label swarmbox.http.port=80 --label swarmbox.http.client-rate=2 lab/box
for network in plain secret; do
	for i in 1 2; do
		check "host $i reaches both tasks in $network" eventually 15 is "$(both web)" \
			names in_task $i web timeout 4 wget -qO- "http://web.$network/cgi-bin/who"
	done
done
check "the MTUs leave room for IPv6" is "1358 1430 1430" \
	bash -c "'$LAB' d 2 exec $(task 2 web) sh -c 'cat /sys/class/net/eth*/mtu' | sort | xargs"
in_task 1 web dd if=/dev/zero of=/www/big bs=1M count=2 2>/dev/null
fragments() { x 1 awk '/Ip6FragCreates/ {print $2}' /proc/net/snmp6; }
for network in plain secret; do
	address=$(d 1 inspect -f "{{.NetworkSettings.Networks.$network.IPAddress}}" "$(task 1 web)")
	check "full packets pass in $network" is 2097152 \
		in_task 2 web sh -c "timeout 30 wget -qO- http://$address/big | wc -c"
done
check "without fragments" is 0 fragments
for at in "$one" "$two"; do
	check "[$at] answers the published port" eventually 10 is "$(both web)" \
		names get "http://[$at]:8080/cgi-bin/who"
done
check "so does ::1" x 2 curl -sfg -m $((3 + PATIENCE_S)) 'http://[::1]:8080/cgi-bin/who'
check "a port at ::1 answers there" eventually 5 is "$(both web)" \
	names x 2 curl -sfg -m 3 'http://[::1]:8090/cgi-bin/who'
check "and only there" exits 7 get "http://[$two]:8090/"

for i in 1 2; do
	inside $i web timeout $((120 + 3 * PATIENCE_S)) python3 -c '
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(("", 9000))
while 1: s.sendto(*s.recvfrom(99))' >/dev/null 2>&1 &
	disown
done
datagram() {
	x 0 python3 -c "
import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM); s.settimeout(1); s.connect(('$1', 9000))
s.send(b'hello'); print(s.recv(99).decode())"
}
x 2 ip addr add fd77::2:2/64 dev eth0 nodad preferred_lft 0
for at in "$one" "$two" fd77::2:2; do
	check "UDP answers at $at, and from there" eventually 15 is hello datagram "$at"
done

status_from() { x 0 curl -sg -m 3 -o /dev/null -w '%{http_code}\n' --interface "$1" -H 'Host: shop.test' "http://[$two]/cgi-bin/who"; }
check "a route answers" eventually 10 is 200 status_from $CLIENT
hurry() { for _ in $(seq 200); do [ "$(status_from "$CLIENT")" != 429 ] || break; done; status_from "$1"; }
check "its limit counts a /64 as one client" eventually 5 is 429 hurry 2001:db8:7::8
check "and another /64 apart" is 200 hurry 2001:db8:8::7
check "the page answers" has '<title>' get -k --compressed "https://[$one]:2378/"
check "the doctor finds nothing" eventually 15 sb 1 network doctor
check "all is well" eventually 30 well

# ---- a network with IPv6 ----

check "a network with IPv6" sb 1 network create -d overlay --ipv6 six
check "and another" sb 1 network create -d overlay --ipv6 other
check "a service in it" create --name six --network six --publish 8086:80 lab/box
check "one on one host in the other" sb 1 service create -q --name other --network other \
	--constraint node.hostname==h2 --publish 8087:80 lab/box
address_of() { inside "$1" "$2" ip -6 -o addr show scope global | grep -oP 'inet6 \K[0-9a-f:]+'; }
vip() { in_task 2 six nslookup -type=aaaa six. | grep -oP '^Address: \Kfd5b.*'; }
check "its name has one IPv6 address" eventually 5 is 1 bash -c "wc -l <<<'$(vip)'"
for i in 1 2; do
	check "that virtual IP leads from host $i to both tasks" eventually 10 is "$(both six)" \
		names inside $i six curl -sfg -m 3 "http://[$(vip)]/cgi-bin/who"
done
sees_task() { for _ in 1 2; do inside 2 six curl -sfg -m 3 "http://[$(vip)]/cgi-bin/who"; done; }
check "the other task sees the caller" has "^$(in_task 1 six hostname) \[$(address_of 2 six)\$" sees_task
clients_seen() { for _ in 1 2 3 4; do get "http://[$1]:$2/cgi-bin/who"; done | cut -d' ' -f2 | sort -u; }
for at in "$one" "$two"; do
	check "through [$at] the tasks see the client" eventually 10 is "[$CLIENT" clients_seen "$at" 8086
done
check "also through a node without such a task" eventually 15 is "[$CLIENT" clients_seen "$one" 8087
x 0 timeout $((120 + 3 * PATIENCE_S)) busybox httpd -f -p "[$CLIENT]:8000" -h /etc &
disown
check "a task reaches the outside" eventually 5 inside 2 six curl -sfg -m 3 "http://[$CLIENT]:8000/passwd"
for i in 1 2; do x $i ip6tables -P FORWARD ACCEPT; done
check "but not the other network" exits 28 inside 2 six curl -sg -m 2 "http://[$(address_of 2 other)]/"
check "nor its virtual IP from there" exits '7|28' inside 2 other curl -sg -m 2 "http://[$(vip)]/"
x 0 ip -6 route add "$(address_of 2 six)" via "$two"
check "the LAN cannot route into it" exits 28 get -m 2 "http://[$(address_of 2 six)]/"
check "nft loads both tables again" x 2 sh -c \
	'nft list table ip6 swarmbox | sed s/swarmbox/copy/ | nft -c -f - &&
	nft list table ip swarmbox | sed s/swarmbox/copy/ | nft -c -f -'
x 2 nft delete table ip6 swarmbox
check "a removed table returns" eventually 10 is "[$CLIENT" clients_seen "$two" 8086

# ---- the setting ----

check "IPv6 is closed, as after an upgrade" sb 1 swarm update --ipv6=false
for port in 8080 8086 80 2378; do
	check "port $port refuses" eventually 5 exits 7 get "http://[$one]:$port/"
done
check "::1 still answers" eventually 5 is "$(both web)" names x 1 curl -sfg -m 3 'http://[::1]:8080/cgi-bin/who'
check "IPv4, too" is "$(both web)" names x 0 curl -sf -m $((3 + PATIENCE_S)) "http://$("$LAB" ip 1):8080/cgi-bin/who"
x 1 timeout $((60 + 3 * PATIENCE_S)) python3 -c "
import socket, time
s = socket.create_server(('$one', 8080), family=socket.AF_INET6); time.sleep(999)" squatter &
disown
check "another program takes a port in IPv6" eventually 5 has "\[$one\]:8080" x 1 ss -6ltn
check "IPv6 is opened" sb 1 swarm update --ipv6
check "health names that port" eventually 30 has "h1.*port 8080/tcp for IPv6" sb 1 health
x 1 kill "$(x 1 pgrep -nf 'python3.*squatter')"
check "it answers when it is free" eventually 15 get -f "http://[$one]:8080/cgi-bin/who"

# ---- two nodes without a common family ----

check "a host with only IPv4 joins" sb 3 join --token "$worker" "$(address 1)"
check "health names the pair" eventually 30 has "h2.*only IPv6.*h3.* only IPv4" sb 1 health
check "its port leads to the task that it can reach" eventually 15 is "$(in_task 1 web hostname)" \
	names x 0 curl -sf -m 3 "http://$("$LAB" ip 3):8080/cgi-bin/who"
x 3 ip addr add "$("$LAB" ip6 3)/64" dev eth0 nodad
check "with an IPv6 address, it reaches both" eventually 20 is "$(both web)" \
	names x 0 curl -sf -m 3 "http://$("$LAB" ip 3):8080/cgi-bin/who"
check "and all is well" eventually 40 well
lab_end
