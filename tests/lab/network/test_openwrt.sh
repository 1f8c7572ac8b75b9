#!/bin/bash
# A node under a firewall table like that of OpenWrt's fw4, with its interface in the zone lan or
# wan.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

# fw4 LAN WAN [RULE]: reloads the table, with the zones' interfaces and a user's rule for wan. LAST is
# the chain that ends wan's input rules, and FORWARDED a rule for what wan forwards.
fw4() {
	x 1 nft -f - <<-END
		table inet fw4
		flush table inet fw4
		table inet fw4 {
			set guests { type ipv4_addr . inet_service; }
			chain input {
				type filter hook input priority filter; policy drop;
				iif lo accept comment "!fw4: loopback"
				ct state vmap { established : accept, related : accept }
				tcp flags & (fin | syn | rst | ack) == syn jump syn_flood
				iifname "$1" jump input_lan comment "!fw4: lan"
				iifname "$2" jump input_wan comment "!fw4: wan"
				jump handle_reject
			}
			chain forward {
				type filter hook forward priority filter; policy drop;
				ct state vmap { established : accept, related : accept }
				iifname "$1" jump forward_lan
				iifname "$2" jump forward_wan
				jump handle_reject
			}
			chain handle_reject { meta l4proto tcp reject with tcp reset; reject; }
			chain syn_flood { limit rate 25/second burst 50 packets return; drop; }
			chain input_lan { jump accept_from_lan; }
			chain forward_lan { oifname { "$1", "$2" } accept; }
			chain accept_from_lan { iifname "$1" counter accept; }
			chain input_wan {
				meta nfproto ipv4 udp dport 68 counter accept comment "!fw4: DHCP"
				ip6 saddr fc00::/6 ip6 daddr fc00::/6 udp dport 546 counter accept
				icmpv6 type . icmpv6 code { 135 . 0, 136 . 0 } limit rate 1000/second counter accept
				meta l4proto { tcp, udp } th dport { 2377, 4789 } accept
				${3:-}
				jump ${LAST:-reject_from_wan}
			}
			chain forward_wan { ${FORWARDED:-oifname "$2" drop}; }
			chain log_reject_from_wan { iifname "$2" log prefix "reject wan in: "; jump reject_from_wan; }
			chain log_drop_from_wan { iifname "$2" log prefix "drop wan in: "; jump drop_from_wan; }
			chain drop_from_wan { iifname "$2" counter drop; }
			chain reject_from_wan { iifname "$2" counter jump handle_reject; }
		}
	END
}
table() { x 1 nft -s list table inet fw4; }
reload() { fw4 "$@" && eventually 10 has 'jump swarmbox' table; }
create() { sb 1 service create -q --no-resolve-image --update-monitor 1ms --stop-grace-period 0s --constraint "node.hostname==$1" --name "${@:2}" lab/box; }
client() { x 0 curl -sf -m 5 "$("$LAB" ip "$1"):$2/cgi-bin/who"; }
task() { sb 1 service exec "$1" timeout 3 wget -qO- "$2/cgi-bin/who"; }

check "the firewall runs" fw4 eth0 wan
before=$(table)
check "init" sb 1 init
check "join" join 2 --token "$(token 1 worker)" "$(address 1)"
check "an encrypted network" sb 1 network create -d overlay --opt encrypted a
check "a service on the router" create h1 near --network a -p 8080:80 -p mode=host,published=8082,target=80
check "and one behind it" create h2 far --network a -p 8081:80
for port in 8080 8081 8082; do check "lan reaches port $port" eventually 10 client 1 $port; done
check "also through the other node" eventually 10 client 2 8080
check "a task finds another by its name" eventually 20 task near far
check "and is found" eventually 20 task far near
check "it reaches other hosts" eventually 10 task near "$("$LAB" ip 2):8081"
check "health" eventually 20 has "All is well" sb 1 health

check "the wire becomes wan, with port 80 open" reload br-lan eth0 'tcp dport 80 accept'
for port in 8080 8081 8082; do check "  port $port is refused" exits 7 client 1 $port; done
check "  names still work" eventually 10 task near far
check "the user opens a port" reload br-lan eth0 "ip daddr $("$LAB" ip 1) tcp dport { 8080, 9000-9100 } counter accept"
check "  which answers" eventually 10 client 1 8080
check "  unlike the next" exits 7 client 1 8081
check "the user opens it for another client" reload br-lan eth0 'ip saddr 192.0.2.1 tcp dport 8080 accept'
check "  this one is refused" exits 7 client 1 8080
check "the user opens it by a set of addresses and ports" reload br-lan eth0 'ip daddr . tcp dport @guests accept'
x 1 nft add element inet fw4 guests "{ $("$LAB" ip 1) . 8080 }"
check "  it answers" eventually 10 client 1 8080
check "  and no other does" exits 7 client 1 8081
check "the user opens the next for TCP and UDP" reload br-lan eth0 'meta l4proto { tcp, udp } th dport 8081 accept'
check "  that answers" eventually 10 client 1 8081
for last in reject_from_wan drop_from_wan log_reject_from_wan log_drop_from_wan; do
	LAST=$last FORWARDED='meta l4proto tcp ct original proto-dst 8080 accept' \
		check "wan ends with $last" reload br-lan eth0
	check "  its forward rule opens a port" eventually 10 client 1 8080
	check "  and no other" exits 7 client 1 8081
done

x 1 nft delete table inet fw4
check "the firewall restarts" reload eth0 wan
check "  and the port answers" eventually 10 client 1 8080
check "leave" sb 1 leave --force
check "  the table is as before" eventually 10 is "$before" table
lab_end
