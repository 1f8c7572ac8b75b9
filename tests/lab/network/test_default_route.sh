#!/bin/bash
# Published ports answer on a node without tasks, whichever network has the tasks' default route.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2

client=$("$LAB" ip 1 | sed 's/[0-9]*$/1/')
# seen HOST PORT: the address from which the task sees a client.
seen() { x 0 curl -sSf -m 3 "http://$("$LAB" ip "$1"):$2/cgi-bin/who" | cut -d' ' -f2; }

check "init, with both paths" sb 1 init --advertise-addr "$(address 1)" --encryption=false
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
gateway=$(sb 1 network inspect -f '{{(index .IPAM.Config 0).Gateway}}' ingress)
port=8080
while read -r name alone shared options; do
	port=$((port + 1))
	# shellcheck disable=SC2086
	check "the network $name" sb 1 network create -d overlay $options "$name"
	check "  a service on host 1" sb 1 service create -q --name "web$port" --network "$name" \
		--constraint node.hostname==h1 -p $port:80 lab/box
	check "  answers there" eventually 10 is "$client" seen 1 $port
	check "  and through host 2" eventually 10 is "$alone" seen 2 $port
	check "  which then gets that network" sb 1 service create -q --name "other$port" --network "$name" \
		--constraint node.hostname==h2 lab/box
	check "  and still answers" eventually 10 is "$shared" seen 2 $port
done <<-END
	plain $client $client
	six $client $client --ipv6 --subnet fd00:5::/64
	sealed $gateway $gateway --ipv6 --subnet fd00:6::/64 --opt encrypted
	inner $client $client --ipv6 --subnet fd00:7::/64 --internal
	0-first $gateway $client
END
check "nft loads the rules that it prints" x 2 sh -c 'nft list table ip swarmbox | unshare -n nft -f -'
check "all is well" always 12 has 'All is well' sb 1 health
lab_end
