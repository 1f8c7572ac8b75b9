#!/bin/bash
# Encrypted networks: packets are unreadable between the hosts, and reach a host behind NAT. The swarm
# itself does not encrypt, so it has a plain network to compare with.
. "$(dirname "$0")/../lib.sh"
lab_begin 3 --live-restore

# Host 3 gets its own network, whose router hides it from the others.
ip=ip hidden=10.78.0. bits=24 forwarding=ipv4.ip_forward
[ $WIRE = 4 ] || ip=ip6 hidden=fd78:: bits="64 nodad" forwarding=ipv6.conf.all.forwarding
behind_nat() {
	ip -n "$LAB_NAME" link set v3 nomaster && ip -n "$LAB_NAME" addr add ${hidden}1/$bits dev v3 &&
	x 3 ip addr flush dev eth0 scope global && x 3 ip addr add ${hidden}3/$bits dev eth0 &&
	x 3 ip route replace default via ${hidden}1 && x 0 sysctl -qw net.$forwarding=1 &&
	x 0 nft "add table $ip nat; add chain $ip nat out { type nat hook postrouting priority 100; };
		add rule $ip nat out $ip saddr ${hidden}0/${bits% *} masquerade;
		add chain $ip nat in { type filter hook forward priority 0; };
		add rule $ip nat in oifname v3 ct state new drop"
}
check "a host is behind NAT" behind_nat
check "the others cannot connect to it" has '1 packets transmitted, 0 packets received' \
	x 1 busybox ping -c 1 -W 1 ${hidden}3

# task I: the service's container on host I. in_task I CMD...: runs in it.
task() { d "$1" ps -q --filter label=com.docker.swarm.service.name=web | head -1; }
in_task() { d "$1" exec "$(task "$1")" "${@:2}"; }
# at I NETWORK: the task's address there.
at() { d "$1" inspect -f "{{(index .NetworkSettings.Networks \"$2\").IPAddress}}" "$(task "$1")"; }
get() { in_task "$1" timeout 4 wget -q -O - "http://$2/cgi-bin/who${3:-}"; }
unreachable() {
	has "^status 143|can't connect" in_task "$1" sh -c "timeout 4 wget -q -O - http://$2/cgi-bin/who; echo status \$?"
}

check "init" sb 1 init --encryption=false --advertise-addr "$(address 1)"
worker=$(token 1 worker)
check "a worker joins" join 2 --token "$worker" "$(address 1)"
check "and the hidden one" sb 3 join --token "$worker" "$(address 1)"
check "an encrypted network" sb 1 network create -d overlay --opt encrypted secret
check "a plain one" sb 1 network create -d overlay plain
check "a service in both, on each host" sb 1 service create --name web --mode global \
	--network secret --network plain lab/box
all_run() { echo "$(running 1) $(running 2) $(running 3)"; }
check "it runs" eventually 20 is "1 1 1" all_run

for pair in "1 2" "2 1" "1 3" "3 2"; do
	read -r from to <<<"$pair"
	check "host $from's task reaches host $to's" eventually 10 \
		has "^$(in_task "$to" hostname) $(at "$from" secret)" get "$from" "$(at "$to" secret)"
done

# spy TEXT CMD...: tells whether the text passes between the hosts while the command runs.
spy() {
	x 0 python3 -c '
import socket, subprocess, sys, time
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
s.settimeout(0.3)
s.setsockopt(socket.SOL_SOCKET, 33, 16 << 20)	# SO_RCVBUFFORCE: room for all packets meanwhile
subprocess.run(sys.argv[2:], stdout=subprocess.DEVNULL, check=True)
seen, end = False, time.monotonic() + 0.3
while time.monotonic() < end:
	try:
		seen |= sys.argv[1].encode() in s.recv(65535)
	except TimeoutError:
		break
print("readable" if seen else "unreadable")' "$@"
}
spy_on() { spy Geheimnis "$LAB" d 1 exec "$(task 1)" timeout $((4 + PATIENCE_S)) wget -q -O - "http://$(at 2 "$1")/cgi-bin/who?Geheimnis"; }
check "between the hosts, a request in the plain network is readable" eventually 5 is readable spy_on plain
check "in the encrypted one it is not" is unreadable spy_on secret
x 1 nft delete table ip swarmbox-tunnel
check "a rule drops forged packets for the encrypted network, also after its removal" eventually 5 \
	has "udp dport 4790 drop" x 1 nft list table ip swarmbox-tunnel
x 2 nft 'add table ip t; add chain ip t c { type filter hook prerouting priority 0; }; add rule ip t c iifname swarmbox0 ip protocol icmp counter'
far_end=$(x 2 ip -4 -o addr show swarmbox0 | grep -oP 'inet \K[0-9.]+')
x 1 busybox ping -c 1 -W 1 "$far_end" >/dev/null
in_task 1 ping -c 1 -W 1 "$far_end" >/dev/null
check "the node can send into the tunnel, but its task cannot" has 'packets 1 ' x 2 nft list table ip t
x 2 nft delete table ip t

in_task 2 sh -c 'printf "#!/bin/sh\necho; for n in \$(seq 40); do echo \$n; sleep 0.1; done" >/www/cgi-bin/slow
	chmod +x /www/cgi-bin/slow; dd if=/dev/urandom of=/www/large bs=1M count=20 2>/dev/null'
in_task 1 wget -q -O - "http://$(at 2 secret)/cgi-bin/slow" >"$LAB_TMP/slow" &
slow=$!
for i in 1 2; do check "host $i's tunnel is replaced" sb_signal $i TERM " tunnel "; done
check "a transfer goes on meanwhile" wait $slow
check "and is complete" is 40 grep -c . "$LAB_TMP/slow"
sum() { in_task "$1" sh -c "$2 | md5sum"; }
check "20 MB arrive intact" is "$(sum 2 'cat /www/large')" sum 1 "wget -q -O - http://$(at 2 secret)/large"
check "the hidden host still answers" eventually 4 has "^$(in_task 3 hostname)" get 2 "$(at 3 secret)"

x 2 ip route add "$(bare_address 1)" dev eth0 mtu lock 1300
check "  also in fragments" is "$(sum 2 'cat /www/large')" sum 1 "wget -q -O - http://$(at 2 secret)/large"
x 2 ip route del "$(bare_address 1)" dev eth0

devices() { x 2 ip -o link | grep -o '^[0-9]*: sv-[a-z0-9]*'; }
before=$(devices)
check "a tunnel process is killed" x 2 sh -c 'kill -9 $(pgrep -f "^swarmbox tunnel")'
check "and replaced" eventually 10 has "^$(in_task 2 hostname)" get 1 "$(at 2 secret)"
check "the networks' devices have stayed" is "$before" devices
check "its interface is removed" x 1 ip link del swarmbox0
check "and comes back" eventually 15 has "^$(in_task 2 hostname)" get 1 "$(at 2 secret)"

x 2 $WIRE_TABLES -I INPUT -p udp --dport 2377 -j DROP
check "the doctor finds that the tunnel's port is closed" \
	has "^h1: its containers in encrypted networks cannot reach those on h2" \
	eval 'sb 1 network doctor || true'
reports_silence() { get 1 "$(at 2 secret)"; has 'h2.*encrypted networks cannot reach those on h1' sb 1 health; }
check "health names the silent peer" eventually 40 reports_silence
if [ -e /sys/module/wireguard ]; then
	skip "a host without a TUN device" "this kernel has WireGuard"
else
	x 2 mount -t tmpfs none /dev/net
	check "it blames no firewall on a host without a TUN device" \
		is "h2: its kernel has neither WireGuard nor /dev/net/tun" \
		eval 'sb 1 network doctor | grep -E "^h2: its (kernel has neither|containers in encrypted)"'
	sb_signal 2 KILL " tunnel "
	check "  and health names that host" eventually 15 has 'h2.*neither WireGuard nor' sb 1 health
	x 2 umount /dev/net
fi
x 2 $WIRE_TABLES -D INPUT -p udp --dport 2377 -j DROP
mended() { get 1 "$(at 2 secret)" && not has 'handshake|WireGuard' sh -c '"$@" || true' - "$LAB" x 1 "$SWARMBOX" health; }
check "these findings end with their causes" eventually 40 mended

# The removed host does not notice: only its daemon is dead.
two=$(at 2 secret)
x 2 kill -9 "$(daemon 2)"
check "a node is removed" eventually 40 sb 1 node rm --force h2
check "its key leaves the others" eventually 5 is 2 bash -c "'$LAB' x 1 tail -n +1 /run/swarmbox/netmap.json | grep '\"node\":\"' | tail -n 1 | grep -o '\"key\"' | wc -l"
check "its task reaches no other" unreachable 2 "$(at 1 secret)"
check "and is not reached" unreachable 1 "$two"

check "the service is removed" sb 1 service rm web
check "and the networks" eventually 10 sb 1 network rm secret plain
check "nothing of the tunnel is left" eventually 5 not has 'swarmbox0|^table .*tunnel|^swarmbox tunnel' \
	x 1 sh -c 'ip -br link && nft list tables && ps axo args'

# A host that lost its data folder joins as another node, which has another address in the tunnel. The
# process of the old one still runs then.
become_other() {
	local dir status
	dir=$(mktemp -d)
	be() { echo "{\"node\":\"$1\",\"nodes\":[{\"id\":\"$1\"}]}" >"$dir/new" && mv "$dir/new" "$dir/map"; }
	be n1
	x 0 unshare -n timeout $((10 + PATIENCE_S)) "$SWARMBOX" tunnel --netmap "$dir/map" 2>"$dir/log" &
	until [ -s "$dir/map.key" ] || ! kill -0 $!; do sleep 0.1; done
	be n2
	wait $!
	status=$?
	rm -r "$dir"
	return $status
}
check "the tunnel's process ends when its host becomes another node" become_other

# without_right: what a tunnel without CAP_NET_ADMIN reports.
without_right() {
	says 'tunnel: firewall' TERM unshare -n setpriv --bounding-set -net_admin "$SWARMBOX" tunnel --netmap "$LAB_TMP/map" &&
		cat "$LAB_TMP/map.tunnel.problems"
}
check "a tunnel without the capability reports that" has '^tunnel-rights' eval 'without_right | tr -d "\0"'
lab_end
