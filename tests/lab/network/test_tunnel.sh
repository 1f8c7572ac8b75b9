#!/bin/bash
# The tunnel's life, with default settings: a lone node has none, and no packet bypasses it. Without a
# manager, connections outlast its crash, and traffic resumes after a boot.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 3

task() { d "$1" ps -q --filter label=com.docker.swarm.service.name=web; }
in_task() { d "$1" exec "$(task "$1")" "${@:2}"; }
at() { d "$1" inspect -f '{{.NetworkSettings.Networks.back.IPAddress}}' "$(task "$1")"; }
get() { in_task "$1" timeout 2 wget -q -O - "http://$2/cgi-bin/who${3:-}"; }
reaches() { has "^h$2 " get "$1" "$(at "$2")"; }
from_outside() { x 0 curl -sSf -m 2 -H Host:web.test "http://$("$LAB" ip "$1"):$2/cgi-bin/who"; }
tunnel() { x "$1" pgrep -f '^swarmbox tunnel '; }
key() { x "$1" cat /run/swarmbox/netmap.json.key; }
serves_alone() {
	check "  its task reaches the virtual IP" eventually 10 has '^h1 ' get 1 web
	check "  the published port answers" eventually 10 has '^h1 ' from_outside 1 8080
	check "  the route, too" eventually 10 has '^h1 ' from_outside 1 80
	check "  no tunnel runs" eventually 5 not tunnel 1
	check "  all is well" eventually 20 sb 1 health
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a network" sb 1 network create -d overlay back
check "a lone node runs a service" sb 1 service create -q --name web --mode global --network back -p 8080:80 \
	--hostname '{{.Node.Hostname}}' --stop-signal KILL -l swarmbox.http.host=web.test -l swarmbox.http.port=80 lab/box
serves_alone
check "  the task has the smaller MTU" is $'1370\n1370' in_task 1 sh -c 'cat /sys/class/net/eth*/mtu'

# forged PORT: how many of three plain VXLAN packets from the wire enter a network of host 1.
forged() {
	local device
	device=$(x 1 ip -d -j link show type vxlan | python3 -c 'import json, sys
link = json.load(sys.stdin)[0]
print(link["ifname"], link["linkinfo"]["info_data"]["id"])')
	received() { x 1 ip -s -j link show "${device% *}" | grep -oP '"rx":\{"bytes":\d+,"packets":\K\d+'; }
	local before
	before=$(received)
	x 0 python3 -c 'import socket, sys
packet = b"\x08\0\0\0" + int(sys.argv[3]).to_bytes(3, "big") + b"\0" + b"\2" * 6 + b"\6" * 6 + bytes(50)
for _ in range(3):
	socket.socket(type=socket.SOCK_DGRAM).sendto(packet, (sys.argv[1], int(sys.argv[2])))' \
		"$("$LAB" ip 1)" "$1" "${device#* }"
	x 0 busybox ping -c 1 "$("$LAB" ip 1)" >/dev/null # arrives after them
	echo $(($(received) - before))
}
check "  it takes no plain VXLAN at the usual port" is 0 forged 4789
check "  nor at that of encrypted networks" is 0 forged 4790
sb_signal 1 STOP "$DAEMON"
x 1 nft delete table ip swarmbox-tunnel
check "    as it would without its rules" is 3 forged 4790
sb_signal 1 CONT "$DAEMON"
check "    which return" eventually 5 is 0 forged 4790

first=$(task 1)
for i in 2 3; do
	check "host $i joins" join $i --token "$(token 1 worker)" "$(address 1)"
	check "  as an autonomous node" sb 1 node update --autonomous h$i
done
for pair in "1 2" "3 1" "2 3"; do
	check "host ${pair% *}'s task reaches host ${pair#* }'s" eventually 30 reaches "${pair% *}" "${pair#* }"
done
check "the first container was not replaced" is "$first" task 1

# leaked: how many VXLAN packets leave host 2 unencrypted while its task sends a request.
leaked() {
	x 2 nft 'add table netdev spy; add chain netdev spy c { type filter hook egress device eth0 priority 0; };
		add rule netdev spy c udp dport { 4789, 4790 } counter' || return
	get 2 "$(at 3)" >/dev/null 2>&1
	x 2 nft list table netdev spy | grep -oP 'packets \K\d+'
	x 2 nft delete table netdev spy
}
x 2 sh -c 'ip route add 244.0.0.0/6 via $0 table 9 && ip rule add table 9' "$("$LAB" ip 1)"
check "no packet follows another route past the tunnel" is 0 leaked
sb_signal 2 STOP "$DAEMON"
x 2 nft delete table ip swarmbox-tunnel
check "  as it would without the rules" has '^[1-9]' leaked
x 2 ip rule del table 9
sb_signal 2 CONT "$DAEMON"
check "the tunnel carries packets again" eventually 10 reaches 2 3

# One connection from host 2's task to host 3's, which carries five lines a second.
in_task 3 sh -c 'printf "#!/bin/sh\necho; while echo tick; do sleep 0.2; done" >/www/cgi-bin/ticks
	chmod +x /www/cgi-bin/ticks'
d 2 exec -d "$(task 2)" sh -c 'wget -q -O /ticks "http://$0/cgi-bin/ticks"' "$(at 3)"
ticks() { in_task 2 grep -c tick /ticks; }
has_more_ticks() { [ "$(ticks)" -gt "$1" ]; }
goes_on() { eventually 3 has_more_ticks $(($(ticks) + 5)); }
check "a long connection" eventually 5 has_more_ticks 0
both_keys() { key 2 && key 3; }
keys=$(both_keys)
listed_key() { x "$1" grep '"key"' /run/swarmbox/netmap.json | tail -n 1 | grep -F "$(key "$2")"; }
has_new_key() { ! grep -qF "$(key "$1")" <<<"$keys" && listed_key 2 "$1" && listed_key 3 "$1"; }
has_new_issuer() { [ "$(sb 1 node inspect -f '{{.Description.TLSInfo.CertIssuerPublicKey}}' h1 h2 h3 | uniq | wc -l)" = 2 ] &&
	[ "$(sb 1 node inspect -f '{{.Description.TLSInfo.CertIssuerPublicKey}}' h1 h2 | uniq | wc -l)" = 1 ]; }
check "a daemon is down" sb_signal 3 STOP "$DAEMON"
check "a rotation of the root waits for it" eval 'sb 1 swarm ca --rotate -d && eventually 10 has_new_issuer'
check "  and changes no key meanwhile" always 2 is "$keys" both_keys
check "  the connection goes on" goes_on
check "the daemon is back, so the swarm gets its new root" sb_signal 3 CONT "$DAEMON"
for i in 2 3; do check "  and host $i's tunnel a new key" eventually 10 has_new_key $i; done
check "  the connection goes on" goes_on
keys=$(both_keys)
check "the nodes' keys differ" not is "$(key 2)" key 3

check "the manager ends" sb_kill 1
check "a tunnel crashes" sb_signal 3 KILL ' tunnel '
check "  the connection goes on" goes_on
check "both crash" eval 'sb_signal 2 KILL " tunnel " && sb_signal 3 KILL " tunnel "'
check "  the connection goes on" goes_on
check "a daemon crashes" sb_signal 2 KILL "$DAEMON"
check "  the connection goes on" goes_on
x 2 mv /var/lib/swarmbox/assignments /run/assignments # so that the node knows as little as an ordinary one
check "then its tunnel, too" sb_kill 2
check "  the daemon starts" x 2 sh -c 'setsid -f "$0" worker --foreground >/dev/null 2>&1' "$SWARMBOX"
check "  the connection goes on" goes_on
x 2 sh -c 'mv /run/assignments /var/lib/swarmbox/assignments && sync'

boot() {
	local i
	for i; do "$LAB" crash "$i" || return; done
	for i; do "$LAB" boot "$i" && sb "$i" worker --foreground=false || return; done
}
check "a node boots" boot 3
check "  and is reached" eventually 30 reaches 2 3
check "both boot" boot 2 3
check "  and reach each other" eventually 30 eval 'reaches 2 3 && reaches 3 2'
check "  with the same keys" is "$keys" both_keys

check "the manager returns" start 1
check "  and its task reaches the others" eventually 30 eval 'reaches 1 2 && reaches 1 3'
for i in 2 3; do
	check "host $i leaves" sb $i leave
	check "  its tunnel ends" eventually 10 not tunnel $i
	check "  it is removed" eventually 20 sb 1 node rm h$i
done
check "the node is alone again, with the same container" is "$first" task 1
serves_alone
lab_end
