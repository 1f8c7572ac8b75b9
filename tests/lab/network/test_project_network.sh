#!/bin/bash
# A published port or a route leaves a project's container with the network that Docker's Compose gives it.
# Its clients keep their addresses through both nodes, and the smaller MTU stalls no nested network.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
COMPOSE='' SERF=''
pinned_find COMPOSE docker-compose
pinned_find SERF serf
lab_begin 2
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
cd "$LAB_TMP" || exit
NEIGHBOURS=(python3 -S "$LAB_TREE/tests/lab/network/neighbours.py")
CLIENT=$(bare_address 0) ENGINE_WORDS=$(engine_words 1)

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
container() { d 1 ps -q --filter label=com.docker.compose.project=p --filter "label=com.docker.compose.service=$1"; }
pid_of() { d 1 inspect -f '{{.State.Pid}}' "$(container "$1")"; }
within() { x 1 nsenter -n -t "$(pid_of "$1")" "${@:2}"; }
own_address() { d 1 exec "$(container "$1")" hostname -i; }
# Prints a container's interfaces, default route and own address, without the last byte of each address. With
# several networks, Docker chooses the own address by chance.
network_of() {
	d 1 exec "$(container "$1")" sh -c 'ip -o -4 address | awk "{ print \$2, \$4 }" | sort
		ip route | grep ^default; [ -e /sys/class/net/eth2 ] || [ -e /sys/class/net/outer ] || hostname -i' |
		sed -E 's/(10\.9.\.0)\.[0-9]+/\1/'
}
# get FROM HOST PORT [ARG...]: a client in FROM asks for the address that the server sees.
get() { x "$1" curl -sSf -m 10 "${@:4}" "http://$2:$3/cgi-bin/who" | cut -d' ' -f2; }

FRONT='{}' SERVICES=(web routed inner two)
[[ $ENGINE_WORDS =~ docker(28|29|[3-9].) ]] && FRONT='{gw_priority: 1, interface_name: outer}'
[[ $ENGINE_WORDS != *podman* ]] || unset 'SERVICES[3]'      # it orders a container's networks by chance
cat >compose.yaml <<Y
name: p
x-here: &here {constraints: [node.hostname==h1]}
services:
  web: {image: lab/box, ports: ["8080:80", "8053:53/udp"], deploy: {placement: *here}}
  peer: {image: lab/box, deploy: {placement: *here}}
  routed:
    image: lab/box
    deploy: {placement: *here, labels: {swarmbox.http.host: routed.test, swarmbox.http.port: "80"}}
  inner:
    image: lab/box
    networks: [closed]
    deploy: {placement: *here, labels: {swarmbox.http.host: inner.test, swarmbox.http.port: "80"}}
  two:
    image: lab/box
    ports: ["8081:80", "8054:53/udp"]
    networks: {closed: {priority: 9}, default: {}, front: $FRONT}
    deploy: {placement: *here}
  named:
    image: lab/box
    command: [sh, -c, 'exec httpd -f -h /www -p \$\$(ip -o address | grep -o "10.92.0.[0-9]*" | head -1):80']
    ports: ["8082:80"]
    networks: [closed, default]
    deploy: {placement: *here}
networks:
  default: {ipam: {config: [subnet: 10.91.0.0/24]}}
  closed: {internal: true, ipam: {config: [subnet: 10.92.0.0/24]}}
  front: {ipam: {config: [subnet: 10.93.0.0/24]}}
Y

# ---- interfaces and neighbours ----

record() { network_of "$1" >"$1.network" && [ -s "$1.network" ]; }
check "Docker's Compose runs the project" x 1 "$COMPOSE" up -d
for service in "${SERVICES[@]}"; do check "  with a network for $service" record "$service"; done
check "  and removes it" x 1 "$COMPOSE" down -t 0

check "a strict host" x 1 sysctl -w net.ipv4.conf.{all,default}.{rp_filter=1,arp_ignore=1}
check "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
check "  runs the project" c up -d --wait || lab_end
for service in "${SERVICES[@]}"; do
	check "  $service has the network that it has under Compose" is "$(cat "$service.network")" network_of "$service"
done
for service in web peer two; do
	within "$service" "${NEIGHBOURS[@]}" serve "$([ "$service" = peer ] && echo 5353 || echo 53)" &>/dev/null &
	disown
done
for to in 239.1.2.3 255.255.255.255 10.91.0.255; do
	check "a neighbour gets a datagram for $to, from the sender's own address" \
		eventually 5 has "^$(own_address web) 10.91.0" within web "${NEIGHBOURS[@]}" ask $to 5353
done

# ---- the MTU ----

# nested CMD...: runs CMD in a network behind web that has Ethernet's MTU, as in Docker-in-Docker.
# That network also has an HTTP server.
nested() {
	x 1 unshare -n sh -ec 'ip link add nest type veth peer name "nest$$" netns "$0"
		nsenter -n -t "$0" sh -ec "ip address add 172.30.0.1/24 dev nest$$; ip link set nest$$ up"
		ip address add 172.30.0.2/24 dev nest; ip link set nest up; ip route add default via 172.30.0.1
		busybox httpd -f -p 90 -h "$PWD/www" >/dev/null 2>&1 &
		trap "kill $!; ip link delete nest" EXIT
		"$@"' "$(pid_of web)" "$@"
}
download() { nested curl -sSf -m 10 "http://$CLIENT:8000/large" | wc -c; }
# upload HOST: uploads through HOST, while web forwards its port to the nested server.
upload() {
	local count
	count="http://$(bare_address "$1"):8080/cgi-bin/count"
	rm -f uploaded
	nested sh -c 'until [ -e uploaded ]; do sleep 0.1; done' &
	within web nft add rule nest in tcp dport 80 dnat to 172.30.0.2:90 &&
		eventually 5 x 0 curl -sSf -m 3 -o /dev/null -d '' "$count" &&
		x 0 curl -sSf -m 10 -H Expect: --data-binary @www/large "$count"
	within web nft flush chain nest in
	touch uploaded
	wait $!
}
mkdir -p www/cgi-bin
head -c 1000000 /dev/urandom >www/large
printf '#!/bin/sh\nsize=$(head -c "${CONTENT_LENGTH:-0}" | wc -c); echo; echo "$size"\n' >www/cgi-bin/count
chmod +x www/cgi-bin/count
x 0 timeout 900 sh -c 'echo $$ >server.pid; exec busybox httpd -f -p 8000 -h www' &>/dev/null &
disown
trap 'kill "$(cat server.pid)"; lab_leave' EXIT
check "the outside receives no ICMP" x 0 nft 'add table deaf; add chain deaf in { type filter hook input priority 0; }
	add rule deaf in meta l4proto icmp drop'
check "web routes a nested network" within web sh -c 'sysctl -w net.ipv4.ip_forward=1 && nft "add table nest
	add chain nest out { type nat hook postrouting priority 100; }; add rule nest out ip saddr 172.30.0.0/24 masquerade
	add chain nest in { type nat hook prerouting priority -100; }"'
check "  which downloads a large file" is 1000000 download
check "  and receives one" is 1000000 upload 1

# ---- clients ----

same_port_twice() {
	get 0 "$(bare_address 1)" 8080 --local-port 7002 && get 0 "$(bare_address 2)" 8080 --local-port 7002
}
check "a second node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
for host in 1 2; do
	at=$(bare_address $host)
	check "through h$host, a port sees the client's address" eventually 15 is "$CLIENT" get 0 "$at" 8080
	check "  also in UDP" is "$CLIENT $at" x 0 "${NEIGHBOURS[@]}" ask "$at" 8053
	check "  also with several networks" is "$CLIENT" get 0 "$at" 8081
	check "  and there in UDP" is "$CLIENT $at" x 0 "${NEIGHBOURS[@]}" ask "$at" 8054
	check "  and a server that listens in another network" eventually 10 is "$CLIENT" get 0 "$at" 8082
	check "  the task's own node is a client like any other" is "$(bare_address 1)" get 1 "$at" 8080
	check "  the loopback address has the port" is 10.91.0.1 get $host 127.0.0.1 8080
	check "  a task reaches its own port" has '^10\.' eval "within web curl -sSf -m 10 $at:8080/cgi-bin/who | cut -d' ' -f2"
	check "  a route arrives from the gateway" eventually 10 is 10.91.0.1 get 0 "$at" 80 -H 'Host: routed.test'
	check "  also in an internal network" is 10.92.0.1 get 0 "$at" 80 -H 'Host: inner.test'
done
check "a client uses one port for both nodes" is "$CLIENT"$'\n'"$CLIENT" same_port_twice
check "the nested network receives a large file through h2" is 1000000 upload 2
check "the internal network has no way out" exits '7|28' within inner curl -s -m 3 "http://$CLIENT:8000/"
check "nft loads the rules that it prints" x 1 sh -c 'nft list table ip swarmbox | unshare -n nft -f -'

stranger() { sb 1 service exec stranger timeout 2 wget -qO- "$1/cgi-bin/who"; }
hidden=$(x 1 nft list map ip swarmbox forwarded | grep -oP "[0-9.]+(?= : $(own_address web)\b)")
check "a service with an interface in the ingress network" \
	sb 1 service create -q --name stranger --constraint node.hostname==h1 -p 8099:80 lab/box
check "  sees its clients, too" eventually 10 is "$CLIENT" get 0 "$(bare_address 2)" 8099
check "  and reaches the project's port" stranger "$(bare_address 2):8080"
check "  but not its address in that network" exits '1|143' stranger "${hidden:-}"
check "  which the nodes reach" is 10.91.0.1 get 2 "${hidden:-}" 80

bridge=$(x 1 ip route show table local root 248.0.0.0/6 | grep -o 'sb-[a-z0-9]*')
check "another program removes the way back" x 1 ip route flush table local root 248.0.0.0/6
check "  which returns" eventually 10 is "$CLIENT" get 0 "$(bare_address 2)" 8080
check "it removes the bridge's address" x 1 ip -4 address flush dev "$bridge"
check "  which returns, too" eventually 10 is "$CLIENT" get 0 "$(bare_address 2)" 8080
check "health has no warning" eventually 20 sb 1 health

# ---- a cluster whose members choose their own addresses ----

# member NAME HOST [PORT]: prints the YAML of a service that runs a Serf agent on that host.
member() {
	echo "  $1: {image: lab/serf, command: [$SERF, agent, -node=$1, -retry-join=a, -retry-interval=1s],"
	echo "      ports: [${3:-}], deploy: {placement: {constraints: [node.hostname==h$2]}}}"
}
serf() { c -f "$1.yaml" -p "$1" exec -T "$2" "$SERF" "${@:3}"; }
members() { serf "$1" c members -status=alive | awk '{ print $1, $2 }' | sort; }
own_addresses() { for name in a b c; do echo "$name $(c -f "$1.yaml" -p "$1" exec -T $name hostname -i):7946"; done; }
import_serf() { tar -C root -c . | image_import "$1" - lab/serf; }
{ echo services: && member a 1 && member b 1 && member c 2; } >closed.yaml
{ echo services: && member a 1 7001:7373 && member b 1 7002:7373 && member c 2 7003:7373; } >open.yaml
check "an image with Serf" eval 'pack_programs "$SERF" && import_serf 1 && import_serf 2'
for project in closed open; do
	check "three members in the project $project" c -f $project.yaml -p $project up -d --wait
	check "  announce their own addresses" eventually 15 is "$(own_addresses $project)" members $project
	check "  and reach each other there" serf $project b reachability
done
lab_end
