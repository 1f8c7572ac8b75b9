#!/bin/bash
# Other programs change a host's settings and rules: the node restores them, or health names them.
# ufw is real. Docker's nftables backend and firewalld are imitations, by their rules and output.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2
one=$("$LAB" ip 1) two=$("$LAB" ip 2) wire=$("$LAB" ip 1 | sed 's/[0-9]*$/1/')
x 2 iptables -P FORWARD DROP
x 1 iptables -P FORWARD ACCEPT
x 0 mkdir -p "$LAB_TMP/www"
head -c 300000 /dev/zero >"$LAB_TMP/www/big"
x 0 sh -c 'busybox httpd -f -p 8000 -h "$0/www" >/dev/null 2>&1 & echo $! >"$0/wire.pid"' "$LAB_TMP"
trap 'xargs kill <"$LAB_TMP/wire.pid"; lab_leave' EXIT

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a network" sb 1 network create -d overlay shop
check "a service on both hosts" sb 1 service create -q --name web --mode global --network shop \
	-p 8080:80 -p 127.0.0.1:8090:80 -p mode=host,host_ip=127.0.0.1,published=8091,target=80 \
	--mount "type=bind,source=$LAB_TMP/www,target=/www/files" \
	--label swarmbox.http.host=web.test --label swarmbox.http.port=80 lab/box
id=$(sb 1 network inspect -f '{{.Id}}' shop) ingress=$(sb 1 network inspect -f '{{.Id}}' ingress)
bridge=sb-${id:0:12} vxlan=sv-${id:0:12} gate=sb-${ingress:0:12}
vip=$(sb 1 service inspect -f '{{(index .Endpoint.VirtualIPs 0).Addr}}' web | cut -d/ -f1)
declare -a pid
for i in 1 2; do pid[i]=$(d "$i" inspect -f '{{.State.Pid}}' "$(d "$i" ps -q)"); done

# within I CMD...: runs CMD in the network of host I's task. both CMD... ADDRESS: succeeds if two
# tasks answer at the address.
within() { x "$1" nsenter -t "${pid[$1]}" -n "${@:2}"; }
answering() { "${@:1:$#-1}" curl -sf -m 3 "http://${!#}/cgi-bin/who?[1-2]" | cut -d' ' -f1 | sort -u | wc -l; }
both() { is 2 answering "$@" || { echo "from $*" && false; }; }
works() {
	both x 0 "$two:8080" && both x 0 "$one:8080" && both x 2 127.0.0.1:8090 &&
		both within 2 "$vip" && both within 1 "$vip" &&
		is 600000 within 1 sh -c "curl -sf -m 5 'http://$vip/files/big?[1-2]' | wc -c" &&
		within 2 curl -sf -m 5 -o /dev/null "http://$wire:8000/big"
}
# after LINE [CMD...]: runs the line on host 2. Then waits until all paths work again and CMD
# succeeds.
after() {
	x 2 sh -ec "$1" && eventually 15 works && { [ $# = 1 ] || eventually 15 "${@:2}"; }
}
health() { sb 1 health || :; }
check "all paths work" eventually 20 works

# Another computer on the network routes through host 1, whose FORWARD policy is ACCEPT.
task=$(ingress_address 1 web)
x 0 ip route add "$task" via "$one"
check "a neighbour cannot route into a network" exits 28 x 0 curl -s -m 1 "http://$task/"
check "a task cannot reach another through ingress" exits 28 within 2 curl -s -m 1 "http://$task/"
check "both can be opened" sb 1 swarm update --routable --open-ingress
x 1 iptables -I DOCKER-USER -s "$wire" -j ACCEPT
check "then the neighbour gets in" eventually 5 x 0 curl -sf -m 1 "http://$task/cgi-bin/who"
check "and the task" eventually 5 within 2 curl -sf -m 1 "http://$task/cgi-bin/who"
check "and closed again" sb 1 swarm update --routable=false --open-ingress=false
check "whatever iptables accepts" eventually 5 exits 28 x 0 curl -s -m 1 "http://$task/"
x 0 sh -ec "sysctl -qw net.ipv4.conf.all.route_localnet=1; ip addr flush lo; ip route add 127.0.0.1 via $one"
for port in 8090 8091; do
	check "port $port answers at 127.0.0.1" x 1 curl -sf -m 9 "http://127.0.0.1:$port/cgi-bin/who"
	check "not at the node's address" exits 7 x 0 curl -s -m 9 "http://$one:$port/"
	check "nor for a neighbour's packets to 127.0.0.1" exits 28 x 0 curl -s -m 1 "http://127.0.0.1:$port/"
done

x 2 nft list ruleset >"$LAB_TMP/ruleset"
x 2 nft list table ip swarmbox | grep -v 'elements = .* expires ' >"$LAB_TMP/table"
check "nft loads the ruleset that it prints" unshare -n nft -f "$LAB_TMP/ruleset"
check "and our table is the same then" unshare -n sh -c 'nft -f $1 && nft list ruleset | diff $1 -' - "$LAB_TMP/table"
check "a saved table is replaced" after "nft -f $LAB_TMP/table"
check "a rule added to our table" after 'nft insert rule ip swarmbox enter drop'
check "forwarding" after 'sysctl -w net.ipv4.ip_forward=0'
check "a bridge's forwarding" after "sysctl -w net.ipv4.conf.$gate.forwarding=0"
check "a bridge's route_localnet" after "sysctl -w net.ipv4.conf.$gate.route_localnet=0"
check "a bridge's netfilter" after "sysctl -w net.bridge.bridge-nf-call-iptables=0
	ip link set $bridge type bridge nf_call_iptables 0"
check "strict rp_filter" after 'for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 1 >$f; done'
check "a deleted VXLAN device" after "ip link del $vxlan"
check "a deleted bridge" after "ip link del $bridge"
check "the deleted ingress bridge" after "ip link del $gate"
ports="for p in \$(ip -o link show master $bridge | grep -o 'veth[0-9a-f]*'); do"
check "a container's port outside its bridge" after "$ports ip link set \$p nomaster; done"
check "a port without hairpin" after "$ports bridge link set dev \$p hairpin off; done"
check "a small MTU" after "ip link set $vxlan mtu 1000; $ports ip link set \$p mtu 1000; done"
# deletion KIND DEVICE FIELD SELECTOR...: prints a line that deletes each entry once. `ip KIND flush`
# fails if the node restores them faster than it can list them again.
deletion() {
	echo "list=\$(ip -o $1 show dev $2 ${*:4} | awk '{ print \"$1 del\", \$$3, \"dev $2\" }' | grep .)
		echo \"\$list\" | tac | ip -batch -"
}
check "a bridge's address" after "$(deletion addr "$gate" 4)"
check "a bridge's route" after "$(deletion route "$gate" 1)"
check "neighbours" after "$(deletion neigh "$bridge" 1 nud permanent)"
check "forwarding entries" after "bridge fdb show dev $vxlan | awk '/ dst / { print \$1 }' |
	xargs -I % bridge fdb del % dev $vxlan self"
# A killed engine leaves a dead container's bridge port behind, while a task on another host may get
# that container's address.
mac=$(x 2 ip neigh show "$task" dev "$gate" | awk '{ print $3 }')
check "a leftover port that sends from a task's address" after "
	ip link add left up master $gate type veth peer name dead address $mac
	ip link set dead up; busybox arping -U -c 2 -I dead -s $two $two"
x 2 ip link del left
check "a smaller MTU of the host" after 'ip link set eth0 mtu 1400; ip link set eth0 mtu 1500'
check "the engine's masquerading" after 'iptables -t nat -F POSTROUTING'
check "the engine's FORWARD rules" after 'iptables -F FORWARD'
check "a closing REJECT" after "printf '*filter\\n-F FORWARD\\n-A FORWARD -j REJECT\\nCOMMIT\\n' | iptables-restore -n"
check "all filter chains" after 'iptables -F; iptables -X'
check "the whole ruleset" after 'nft flush ruleset; iptables -P FORWARD DROP'

chain=filter-forward-in__$gate
rules="add rule ip docker-bridges $chain ct state established,related accept
	add rule ip docker-bridges $chain iifname $gate accept
	add rule ip docker-bridges $chain drop"
check "Docker's nftables backend" after "nft 'add table ip docker-bridges; add chain ip docker-bridges $chain
	add chain ip docker-bridges forward { type filter hook forward priority 0; }
	add rule ip docker-bridges forward oifname $gate jump $chain; $rules'"
check "which writes its chain again" after "nft 'flush chain ip docker-bridges $chain; $rules'" \
	is 1 x 2 sh -c 'nft list table ip docker-bridges | grep -c swarmbox'

x 2 ip route add 10.208.0.0/16 via "$wire"
check "a route that a network hides is named" eventually 15 \
	has 'h2.*network shop overlaps its route to 10.208.0.0/16' health
check "a new network" sb 1 network create -d overlay later
check "avoids that route" has '"10\.209\.0\.0/24"' sb 1 network inspect later
x 2 ip route del 10.208.0.0/16
check "the problem ends with the route" eventually 15 not has overlaps health

cp -a /etc/ufw "$LAB_TMP/ufw"
x 2 mount --bind "$LAB_TMP/ufw" /etc/ufw
x 2 sh -c 'ufw logging off; ufw allow 2377/tcp; ufw --force enable' >/dev/null
check "ufw's closed ports are named" eventually 15 has 'h2.*ufw closes port 80/tcp, which lb serves' health
check "with the rules that open them" is "ufw allow 2377/udp ufw allow 80/tcp" \
	eval 'health | grep -oE "ufw allow [0-9]+/[a-z]+" | sort -u | xargs'
check "and no guess beside them" not has 'no packets|cannot reach those' eval 'sleep 15; health'
check "a trusted interface opens them" after 'ufw allow in on eth0' not has ufw health
check "  until that rule is deleted" eval 'x 2 ufw delete allow in on eth0 && eventually 15 has "ufw closes" health'
check "these help" after 'ufw allow 2377/udp; ufw allow 80/tcp' not has ufw health
check "and lb answers" x 0 curl -sf -m 9 -H 'Host: web.test' "http://$two/cgi-bin/who"
x 2 ufw disable >/dev/null

sed -n '/^### nftables/,/^### Over/{/^    /p}' "$LAB_TREE/docs/reference/install.md" | sed "s,192.0.2.0/24,${wire%.*}.0/24," >"$LAB_TMP/nftables.conf"
check "the manual's nftables.conf" after "nft -f $LAB_TMP/nftables.conf" has 'All is well' health
check "  lets tasks resolve names" d 2 exec "$(d 2 ps -q)" nslookup -type=a web
check "  and clients reach lb" x 0 curl -sf -m 9 -H 'Host: web.test' "http://$two/cgi-bin/who"
x 2 nft delete table inet filter

x 2 mkdir /run/firewalld
x 2 sh -c 'cat >/usr/bin/firewall-cmd; chmod +x /usr/bin/firewall-cmd' <<-'END'
	#!/bin/sh
	echo "$@" >>/run/firewalld/calls
	zone() { printf '%s\n  target: %s\n  interfaces: %s\n  sources: %s\n  services: \n  ports: %s\n  rich rules: \n\n' "$@"; }
	case $1 in
	--get-default-zone) echo public ;;
	--list-all-zones)
		zone 'public (default)' default '' '' 80/tcp
		zone 'libvirt (active)' ACCEPT virbr0 '' ''
		zone 'work (active)' default eth0 '' "$(cat /run/firewalld/ports)"
		;;
	esac
END
x 2 sh -c 'echo 2377/tcp 2377/udp >/run/firewalld/ports; nft add table inet firewalld'
check "firewalld's closed port is named" eventually 15 has 'firewall-cmd --permanent --zone=work --add-port=80/tcp' health
check "its zone for the tunnel is set" has 'zone=trusted --add-interface=swarmbox0' x 2 cat /run/firewalld/calls
x 2 setsid -f python3 -Sc 'import socket, time; s = socket.socket(2, socket.SOCK_RAW, 112); time.sleep(600)' >/dev/null 2>&1
check "and VRRP, when a program needs it" eventually 15 has 'add-protocol=vrrp' health
x 2 sh -c 'rm -r /run/firewalld; nft delete table inet firewalld'
check "all is well without it" eventually 30 has 'All is well' health

check "a server that answers late" sb 1 service create -q --name slow -p 7000:7000 \
	--constraint node.hostname==h2 lab/box nc -ll -p 7000 -e sh -c 'cat; sleep 70; echo late'
check "reaches a client that has closed its side" eventually 80 \
	has late x 0 sh -c "echo early | timeout 140 busybox nc $one 7000"
lab_end
