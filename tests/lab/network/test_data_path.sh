#!/bin/bash
# Networks on unusual hosts: a second link for the data with a small MTU, another port, a kernel that
# refuses nftables or VXLAN. And a task that stops waits for its connections.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
ip -n "$LAB_NAME-h1" link add data type veth peer data netns "$LAB_NAME-h2"
for i in 1 2; do x $i sh -c "ip addr add 10.208.0.$i/24 dev data; ip link set data up mtu 1300"; done

in_task() { d "$1" exec "$(d "$1" ps -q | head -1)" "${@:2}"; }
check "a port must be in docker's range" fails 'not in valid range' sb 1 init --data-path-port 80
check "an interface must exist" fails 'data-path-addr nope' sb 1 init --data-path-addr nope
check "init" sb 1 init --advertise-addr "$(address 1)" --data-path-addr data --data-path-port 7789 \
	--encryption=false
check "a worker joins" join 2 --token "$(token 1 worker)" --data-path-addr 10.208.0.2 "$(address 1)"
check "docker shows the port" is 7789 api 1 info --format '{{.Swarm.Cluster.DataPathPort}}'
check "the pool avoids the hosts' network" has '"10.176.0.0/24"' sb 1 network inspect ingress
sb 1 network create -d overlay --subnet 10.208.0.0/24 clash >/dev/null
sb 1 service create --detach --name clash --network clash --restart-condition none lab/box >/dev/null 2>&1
check "and a node refuses that subnet" eventually 10 has 'interface data is in 10.208.0.0/24' sb 1 service ps --no-trunc clash
mtu=com.docker.network.driver.mtu
check "an MTU must be a number" fails 'from 576' sb 1 network create -d overlay --opt $mtu=big small
check "a network with its own MTU" sb 1 network create -d overlay --opt $mtu=1100 small
check "a service" sb 1 service create --name web --mode global --network small -p 8080:80 lab/box
for i in 1 2; do
	check "host $i uses the address and the port" has "local 10.208.0.$i .*dstport 7789" x $i ip -d link
	check "its task has MTUs that fit" is "1050 1250" in_task $i sh -c 'sort /sys/class/net/eth*/mtu | xargs'
done

# both I ADDRESS: the task on host I, or for 0 a client outside, gets answers from two tasks.
both() {
	local ask="for n in 1 2 3 4 5 6; do busybox timeout 2 busybox wget -q -O - http://$2/cgi-bin/who; done"
	if [ "$1" = 0 ]; then x 0 sh -c "$ask"; else in_task "$1" sh -c "$ask"; fi |
		cut -d' ' -f1 | sort -u | wc -l | grep -x 2
}
port=$("$LAB" ip 1):8080
check "both tasks answer by the service's name" eventually 10 both 1 web
# So many connections use every source port.
check "2000 connections" is 2000 x 0 sh -c "curl -s -I 'http://$port/?[1-2000]' | grep -c ^HTTP"
# The list may repeat an entry while the kernel's table changes. Fields 6 to 9: addresses and ports.
# The node's tries of its own ports (connectivity_probes.h) have one entry, which no client causes.
check "add few outer ones to conntrack" x 1 awk '/src=127.0.0.1 dst=127.0.0.1 sport=252 / { next }
	$9 == "dport=7789" && !seen[$6, $7, $8]++ { n++ }
	END { print n; exit n < 2 || n > 128 }' /proc/net/nf_conntrack
check "since each host sends from 64 ports at most" has "srcport 61000 61063 " x 1 ip -d link
in_task 2 sh -c 'mkdir /big; head -c 300000 /dev/zero >/big/file; httpd -p 81 -h /big'
check "full packets pass" is 300000 in_task 1 sh -c "timeout 5 wget -q -O - $(d 2 ps --format '{{.Names}}'):81/file | wc -c"

echo 'nameserver ::1' >"$LAB_TMP/resolv.conf"
chmod -R go+rX "$LAB_TMP"
x 2 setsid -f python3 -Sc 'import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM); s.bind(("::1", 53))
q, client = s.recvfrom(512)
head, record = map(bytes.fromhex, ("8180 0001 0001 0000 0000", "c00c 0001 0001 0000003c 0004 c0000250"))
s.sendto(q[:2] + head + q[12:q.index(0, 12) + 5] + record, client)' >/dev/null
x 2 sh -c '"$@" >/dev/null 2>&1 & echo $! >/run/dns.pid' - \
	"$SWARMBOX" dns --listen 127.0.0.9 --workers 3 --resolv-conf "$LAB_TMP/resolv.conf"
workers() { x 2 ss -Hlnu src 127.0.0.9 | wc -l; }
check "dns runs alone with three workers" eventually 10 is 3 workers
check "a second server is refused" fails "in use" x 2 timeout 5 "$SWARMBOX" dns --listen 127.0.0.9 --workers 2
check "they know the swarm's names" is 12 \
	x 2 sh -c 'for n in $(seq 12); do busybox nslookup -type=a web 127.0.0.9; done | grep -c ^Name:'
check "and ask an IPv6 server for others" eventually 5 has 192.0.2.80 \
	x 2 busybox nslookup -type=a www.example.org 127.0.0.9
x 2 sh -c 'kill -KILL $(cat /run/dns.pid)'
check "all end with the first" eventually 10 is 0 workers

# A table that another process owns makes the kernel refuse all our rules.
addresses() { in_task 1 nslookup -type=a web | grep -c '^Name:'; }
exec {owner}> >(x 1 nft -i >/dev/null)
echo 'delete table ip swarmbox; add table ip swarmbox { flags owner; }' >&$owner
check "without nftables, a name resolves to the tasks" eventually 10 is 2 addresses
check "and lb serves the published port" eventually 10 both 0 "$port"
exec {owner}>&-         # the node tries again within 10 s
check "with nftables, the virtual IP is back" eventually 20 is 1 addresses
vip=$(in_task 1 nslookup -type=a web | awk '/^Name:/ { getline; print $2 }')
check "and the bridge has its neighbour entry, with the MAC address that a task would have there" \
	eventually 5 has "^$vip .* lladdr $(printf 02:42:%02x:%02x:%02x:%02x ${vip//./ }) PERMANENT" x 1 ip neigh

x 1 mount --bind /bin/false "$(readlink -f "$(command -v iptables)")"
x 1 nft flush chain ip filter DOCKER-USER
check "if iptables fails, a name resolves to the tasks" eventually 10 is 2 addresses
check "strangers stay out" has drop x 1 nft list chain ip swarmbox strangers
x 1 umount -l "$(readlink -f "$(command -v iptables)")"
check "and the node tries again" eventually 20 is 1 addresses

# The request is sent some seconds after the task was told to stop.
slow_request() {
	in_task 1 sh -c "(sleep 3; printf 'GET /cgi-bin/who HTTP/1.0\r\n\r\n'; sleep 1) | nc $(d 2 ps --format '{{.Names}}') 80" &
	eventually 10 has ':80 .*ESTABLISHED' in_task 2 netstat -tn
	sb 1 node update --availability drain h2
	wait $!
}
ending=$(d 2 inspect -f '{{(index .NetworkSettings.Networks "0-ingress").IPAddress}}' "$(d 2 ps -q | head -1)")
tracked() { x "$1" grep -q "src=$ending .*sport=80 " /proc/net/nf_conntrack; }
check "both hosts track connections to a task" eval 'both 0 "$port" && tracked 1 && tracked 2'
check "a task that must stop answers its open connection" has '200 OK' slow_request
check "and then stops" eventually 15 is 0 running 2
for i in 1 2; do check "host $i forgets its connections" eventually 10 not tracked $i; done
check "the node is active again" sb 1 node update --availability active h2

check "the swarm is encrypted" sb 1 swarm update --encryption
x 1 nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }
	add rule ip t c iifname != data udp dport 2377 drop'
check "  and its tunnel takes the link for the data" eventually 20 both 1 web
check "  also with full packets" eval 'in_task 2 sh -c "head -c 300000 /dev/zero >/www/big" &&
	is 300000 in_task 1 sh -c "timeout 20 wget -q -O - $(d 2 ps --format "{{.Names}}")/big | wc -c"'
check "and plain again" sb 1 swarm update --encryption=false

# Without this capability the kernel refuses VXLAN devices and rules alike.
sb_kill 1
x 1 sh -c 'nft delete table ip swarmbox; ip -br link | grep -o "^sv-[a-z0-9]*" | xargs -n 1 ip link del'
check "a node without VXLAN" x 1 setpriv --bounding-set -net_admin "$SWARMBOX" manager --foreground=false
check "still reaches both tasks behind its published port" eventually 20 both 0 "$port"
lab_end
