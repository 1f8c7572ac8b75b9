#!/bin/bash
# `swarm update --encryption` switches a running swarm, and back. A closed port changes nothing. No
# container is replaced, no request fails, and open connections go on.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/clear_text.sh
. "$here/../clear_text.sh"
LAB_IP=46 lab_begin 3

containers() { for i in 1 2 3; do d "$i" ps -q --no-trunc | sort; done; }
tunnels() { for i in 1 2 3; do x "$i" ip -br link | grep -c ^swarmbox0; done | xargs; }
mtu_of() { in_task 2 "$1" cat /sys/class/net/eth0/mtu; }
has_mtu() { is "$1" mtu_of "$2"; }

check "a swarm on a trusted network" clear_text_swarm --encryption=false
check "a project, a stack and a network" clear_text_services
check "all traffic is readable" eventually 10 is "$ALL_WORDS" readable_words
check "health accepts that choice" has "^All is well" sb 1 health
check "no tunnel runs" is "0 0 0" tunnels
for server in shop_web own_db; do
	in_task 2 "$server" sh -c 'dd if=/dev/urandom of=/www/large bs=1M count=5 2>/dev/null
		printf "#!/bin/sh\necho; head -c \$CONTENT_LENGTH | md5sum" >/www/cgi-bin/sum
		printf "#!/bin/sh\necho; until [ -e /end ]; do head -c 20000 /www/large; sleep 0.1; done; echo; echo whole" \
			>/www/cgi-bin/stream
		chmod +x /www/cgi-bin/*'
done
head -c 3000000 /dev/urandom >"$LAB_TMP/upload"
before=$(containers)

# ---- a closed port ----

x 2 iptables -I INPUT -p udp --dport 2377 -j DROP
check "a closed port is named" \
	has "nothing has changed: no packets arrive .*from h. to h2.*open UDP port 2377" \
	exits 1 sb 1 swarm update --encryption
check "  and nothing has changed" is "$ALL_WORDS" readable_words
check "  no tunnel stays" eventually 5 is "0 0 0" tunnels
x 2 iptables -D INPUT -p udp --dport 2377 -j DROP
x 2 nft 'add table netdev t; add chain netdev t c { type filter hook ingress device eth0 priority 0; }
	add rule netdev t c ip frag-off & 0x1fff != 0 drop'
check "so is a path that drops fragments" has "nothing has changed: only small packets arrive from h. to h2" \
	exits 1 sb 1 swarm update --encryption
x 2 nft delete table netdev t

interrupted_switch() {
	x 1 timeout --preserve-status -s INT 1.5 "$SWARMBOX" swarm update --encryption
}
check "Ctrl-C during the check cancels the switch" has "nothing has changed: interrupted" exits 1 interrupted_switch
check "  as info says" has "Encryption: off" sb 1 info

# ---- under load ----

# load_begin: starts clients that keep opening connections to a port and a route, and three
# connections that stay open.
load_begin() {
	local curl=(curl -sSf --noproxy '*' -y $((5 + PATIENCE_S)) -Y 1)
	rm -f "$LAB_TMP"/{stop,by_*}
	for server in shop_web own_db; do in_task 2 "$server" rm -f /end; done
	x 0 bash -c 'until [ -e "$1" ]; do "${@:2}" -o /dev/null -w "%{http_code}\n"; sleep 0.05; done' - \
		"$LAB_TMP/stop" "${curl[@]}" "http://$("$LAB" ip 3):8080/cgi-bin/who" >"$LAB_TMP/codes" &
	clients=($!)
	x 0 "${curl[@]}" -o "$LAB_TMP/by_port" "http://$("$LAB" ip 3):8080/cgi-bin/stream" &
	clients+=($!)
	x 0 "${curl[@]}" -o "$LAB_TMP/by_route" -H 'Host: shop.test' "http://$("$LAB" ip 1)/cgi-bin/stream" &
	clients+=($!)
	in_task 3 own_client wget -q -O - http://own_db/cgi-bin/stream >"$LAB_TMP/by_name" &
	clients+=($!)
	eventually 5 test -s "$LAB_TMP/by_port" -a -s "$LAB_TMP/by_route" -a -s "$LAB_TMP/by_name"
}
load_end() {
	touch "$LAB_TMP/stop"
	for server in shop_web own_db; do in_task 2 "$server" touch /end; done
	wait "${clients[@]}"
	check "  no request has failed" is 200 sort -u "$LAB_TMP/codes"
	for way in port route name; do
		check "  the open connection by $way went on" is whole tail -n 1 "$LAB_TMP/by_$way"
	done
	check "  no container was replaced" is "$before" containers
}
large_files_arrive() {
	local url limit=$((10 + PATIENCE_S))
	url=http://$("$LAB" ip 3):8080
	is "$(in_task 2 shop_web sh -c 'md5sum </www/large')" \
		x 0 sh -c "curl -sSf --noproxy '*' -m $limit $url/large | md5sum" &&
		is "$(md5sum <"$LAB_TMP/upload")" x 0 curl -sSf --noproxy '*' -m "$limit" -H Expect: \
			--data-binary "@$LAB_TMP/upload" "$url/cgi-bin/sum" &&
		is "$(in_task 2 own_db sh -c 'md5sum </www/large')" \
			in_task 3 own_client sh -c "timeout $limit wget -q -O - http://own_db/large | md5sum"
}
large_datagrams_arrive() { in_task 3 own_client ping -c 1 -W 5 -s 5000 tasks.own_db; }

check "clients are busy" load_begin
check "one command encrypts the swarm" sb 1 swarm update --encryption
check "  from then on, nothing is readable" is nothing readable_words
load_end
x 0 iptables -I INPUT -p icmp -j DROP
check "large files arrive, also for a client that drops ICMP" large_files_arrive
x 0 iptables -D INPUT -p icmp -j DROP
check "large datagrams arrive" large_datagrams_arrive
check "the doctor finds nothing" sb 1 network doctor
check "a new network" clear_text_network later
check "  has the tunnel's MTU" has_mtu 1370 later_db
check "  and an old one keeps its own" has_mtu 1450 own_db
check "an unchanged up replaces nothing" eval \
	'now=$(containers) && sb 1 compose -f "$LAB_TMP/shop/compose.yaml" up -d --wait && is "$now" containers'
check "a node's daemon starts again" eval 'sb_kill 3 && start 3'
check "  and nothing is readable" eventually 20 is nothing readable_words
check "health is content" eventually 20 has "^All is well" sb 1 health
before=$(containers)

# ---- turning encryption off again ----

x 3 iptables -I INPUT -p udp --dport 4789 -j DROP
check "a closed port prevents the way back" \
	has "nothing has changed: no packets arrive from h. to h3, from h. to h3: open UDP port 4789" \
	exits 1 sb 1 swarm update --encryption=false
check "  and nothing is readable" is nothing readable_words
x 3 iptables -D INPUT -p udp --dport 4789 -j DROP
check "clients are busy" load_begin
check "one command undoes it" sb 1 swarm update --encryption=false
check "  all traffic is readable again" is "$ALL_WORDS" readable_words
load_end
check "  also the newer network works" in_task 3 later_client wget -q -O - http://later_db/cgi-bin/who
check "  no tunnel stays" eventually 5 is "0 0 0" tunnels
check "the doctor finds nothing" sb 1 network doctor
lab_end
