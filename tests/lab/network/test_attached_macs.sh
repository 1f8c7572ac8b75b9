#!/bin/bash
# However a user's container gets or changes its address in a network of the swarm, its MAC address
# follows, so that both hosts reach it. Docker before 25 keeps a MAC address with the container.
# shellcheck disable=SC2016 source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

create() { api 2 create --stop-signal KILL --name "$@" lab/box; }
address_of() { api 2 inspect -f '{{.NetworkSettings.Networks.n.IPAddress}}' "$1"; }
reaches() { api "$1" exec "peer$1" timeout 3 wget -qO- "$2/cgi-bin/who"; }
mac_of() { api 2 exec "$1" sh -c 'cat /sys/class/net/eth*/address'; }
# works NAME [ADDRESS]: checks that both hosts reach the container, and that its MAC address does
# not belong to another IP address.
works() {
	local address mac
	address=$(address_of "$1") && mac=$(api 2 inspect -f '{{.NetworkSettings.Networks.n.MacAddress}}' "$1") || return
	echo "$1 has $address and $mac"
	# shellcheck disable=SC2086
	[[ $mac != 02:42:* || $mac = "$(printf 02:42:%02x:%02x:%02x:%02x ${address//./ })" ]] &&
		[ "$address" = "${2:-$address}" ] && eventually 10 reaches 1 "$address" && eventually 10 reaches 2 "$address"
}

check "a swarm" eval 'sb 1 init && join 2 --token "$(token 1 worker)" "$(address 1)"'
check "two networks" eval 'api 1 network create -d overlay --attachable --subnet 10.99.0.0/24 n &&
	api 1 network create -d overlay --attachable m'
for i in 1 2; do
	check "a peer on host $i" api $i run -d --stop-signal KILL --name peer$i --network n lab/box
done

check "a created container gets an alias" eval 'create box --network n && api 2 network connect --alias other n box'
check "  and works" eval 'api 2 start box && works box'
check "  beside the next container" eval 'create next --network n && api 2 start next && works next && works box'
check "  also by that name" eventually 10 reaches 1 other
check "  and after a restart" eval 'api 2 restart box && works box'
check "a stopped one gets another address" eval 'api 2 stop box && api 2 network connect --ip 10.99.0.77 n box'
check "  and works" eval 'api 2 start box && works box 10.99.0.77'
check "a running one leaves, and returns at another" eval 'api 2 network disconnect n box && api 2 network connect --ip 10.99.0.78 n box'
check "  and works" works box 10.99.0.78
check "  also after a restart" eval 'api 2 restart box && works box 10.99.0.78'
check "one changes its network" eval 'create stays --network m && create guest --network m && api 2 start guest &&
	api 2 network disconnect m guest && api 2 network connect n guest'
check "  and works" works guest
check "  also after a restart" eval 'api 2 restart guest && works guest'
check "one with its own MAC address gets an alias" eval 'create own --network n --mac-address 02:11:11:11:11:11 &&
	api 2 network connect --alias mine n own'
check "  and works" eval 'api 2 start own && works own && eventually 10 reaches 1 mine'
check "  with that MAC address" is 02:11:11:11:11:11 mac_of own
check "  and gets another alias, once stopped" eval 'api 2 stop own && api 2 network connect --alias yours n own && api 2 start own'
check "  and works" eval 'works own && eventually 10 reaches 1 yours'
check "  with that MAC address" is 02:11:11:11:11:11 mac_of own
check "  it stops" api 2 stop own
# These engines accept a MAC address only when a container is created, and store it with the
# endpoint.
if [[ $(engine_words 2) =~ docker2[5-8] ]]; then
	check "  and gets no other address" fails 'would lose its own MAC address' api 2 network connect --ip 10.99.0.79 n own
	check "  but still works" eval 'api 2 start own && works own && eventually 10 reaches 1 yours'
else
	check "  and works at another address" eval 'api 2 network connect --ip 10.99.0.79 n own && api 2 start own && works own 10.99.0.79'
fi
check "  with that MAC address" is 02:11:11:11:11:11 mac_of own
if [[ ! $(engine_words 2) =~ docker2[0-4] ]]; then
	check "one has its own MAC address in its second network" eval 'create second --network m --network name=n,mac-address=02:22:22:22:22:22 &&
		api 2 start second && works second && api 2 stop second'
	check "  and gets an alias after the daemon's restart" eval 'sb_kill 2 TERM && start 2 && api 2 network connect --alias later n second'
	check "  and works" eval 'api 2 start second && works second && eventually 10 reaches 1 later'
	check "  with that MAC address" has 02:22:22:22:22:22 mac_of second
fi
check "a stopped one names its address again" eval 'api 2 stop box && api 2 network connect --alias third --ip 10.99.0.78 n box'
check "  and works" eval 'api 2 start box && works box 10.99.0.78 && eventually 10 reaches 1 third'
check "the engine restarts" eval '"$LAB" stop 2 && "$LAB" start 2 && api 2 start peer2 box'
check "  and it works" works box 10.99.0.78

# On such an engine, 0.7 created each container with a fixed MAC address, like this.
if [[ $(engine_words 2) =~ docker2[0-4] ]]; then
	body='{"Image":"lab/box","MacAddress":"02:42:0a:63:00:5a","HostConfig":{"NetworkMode":"n"}}'
	check "a container has the MAC address of 10.99.0.90 for good" \
		x 2 curl -sSf --unix-socket /run/docker.sock -H Content-Type:application/json -d "$body" 'http://d/containers/create?name=old'
	check "  and gets no other address" fails 'connect it with --ip 10.99.0.90' api 2 network connect --ip 10.99.0.91 n old
	check "  but that one" api 2 network connect --ip 10.99.0.90 n old
	check "  which it keeps with an alias" api 2 network connect --alias older n old
	check "  and works" eval 'api 2 start old && works old 10.99.0.90 && eventually 10 reaches 1 older'
fi
lab_end
