#!/bin/bash
# For a while, a host refuses the node's IPv6 table, its ip6tables rules and its IPv6 ports.
# `health` reports each problem, and the node recovers without a restart.
. "$(dirname "$0")/../lib.sh"
lab_begin 1

health() { sb 1 health || true; }
# If another process owns our nftables table, the kernel refuses our rules.
exec {owner}> >(x 1 nft -i >/dev/null)
echo 'add table ip6 swarmbox { flags owner; }' >&$owner
exec {holder}> >(
	exec {owner}>&-
	x 1 python3 -Sc 'import socket, sys
held = [socket.create_server(("::", port), family=socket.AF_INET6) for port in (2377, 2378)]
sys.stdin.read()'
)
check "another program has the table" eventually 10 has owner x 1 nft list table ip6 swarmbox
check "and the ports" eventually 10 has ':2378' x 1 ss -6lnt
x 1 sh -c 'mkdir /run/bin; touch /run/refuse; cat >/run/bin/ip6tables; chmod +x /run/bin/ip6tables' <<END
#!/bin/sh
[ ! -e /run/refuse ] && exec $(command -v ip6tables) "\$@"
END

init() { x 1 sh -c 'PATH=/run/bin:$PATH exec "$0" init' "$SWARMBOX" {owner}>&- {holder}>&-; }
check "init" init
check "the page" sb 1 swarm update --web --web-addr 0.0.0.0:2378
check "a network with IPv6" sb 1 network create -d overlay --ipv6 six
check "a service" sb 1 service create -q --name web --network six lab/box
for text in 'nftables refuses the rules for IPv6' 'ip6tables refuses the rules for IPv6' \
	'port 2377/tcp for IPv6 clients' 'port 2378/tcp for IPv6 clients'; do
	check "health says: $text" eventually 20 has "$text" health
done
check "the table of IPv4 stays" always 5 has strangers x 1 nft list table ip swarmbox

exec {owner}>&- {holder}>&-
x 1 rm /run/refuse
check "the node makes its table" eventually 60 has strangers x 1 nft list table ip6 swarmbox
check "opens the firewall" eventually 60 has 'i sb-' x 1 ip6tables -S FORWARD
for port in 2377 2378; do
	check "and port $port" eventually 15 has "\[::\]:$port .*swarmbox" x 1 ss -6lntp
done
check "all is well" eventually 30 has '^All is well' health
lab_end
