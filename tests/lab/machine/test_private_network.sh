#!/bin/bash
# A swarm of droplets uses their VPC. A droplet of another region, whose VPC has the same range, moves the swarm to
# public addresses, and then exchanges traffic with all nodes.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export LAB_INIT=systemd
lab_begin 4
key=$(dirname "$("$LAB" dir 1)")/key
export MACHINE_STORAGE_PATH=$LAB_TMP/store DIGITALOCEAN_API_URL=https://10.77.0.1:4443
export DIGITALOCEAN_ACCESS_TOKEN=good SSL_CERT_FILE=$LAB_TMP/ca.pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=provider \
	-addext subjectAltName=IP:10.77.0.1 -keyout "$LAB_TMP/key.pem" -out "$LAB_TMP/ca.pem" 2>/dev/null
mapfile -t addresses < <(for i in $("$LAB" hosts); do "$LAB" ip "$i"; done)
"$LAB" x 0 /usr/bin/python3 "$here/../clouds.py" 4443 "$LAB_TMP/ca.pem" "$LAB_TMP/key.pem" "$key" \
	"${addresses[@]}" 2>"$LAB_TMP/provider.log" &
provider=$!
trap 'kill $provider; lab_leave' EXIT

# Hosts 1 to 3 share a VPC. Host 4's VPC interface leads nowhere.
for i in 1 2 3; do x $i ip address add "10.128.0.1$i/16" dev eth0; done
x 4 sh -c 'ip link add eth1 type veth peer name vpc && ip link set vpc up && ip link set eth1 up &&
	ip address add 10.128.0.14/16 dev eth1'

m() { x 0 "$SWARMBOX" machine "$@"; }
swarm() { x 1 /usr/local/bin/swarmbox "$@"; }
create() { m create -d digitalocean --swarm shop "$@"; }
left() { x 0 curl -sk "$DIGITALOCEAN_API_URL/left"; }
nodes() {
	# shellcheck disable=SC2046 # several ids
	swarm node inspect -f '{{.Description.Hostname}}={{.Status.Addr}}' $(swarm node ls -q) | sort | xargs
}
containers() { for i in 1 2 3; do d $i ps -q; done; }
knows_gateway() {
	has "lladdr $(x "$1" ip -br link | awk '/^sb-/ { print $3 }')" d "$1" exec "$(d "$1" ps -q)" ip neigh
}
# tasks_seen I: how many tasks answer at host I's published port.
tasks_seen() {
	for _ in $(seq 24); do x 0 curl -sf -m 2 "http://$("$LAB" ip "$1"):8080/cgi-bin/who" || return; done |
		cut -d ' ' -f 1 | sort -u | wc -l
}

check "the provider answers" eventually 60 is "[0, 0, 0]" left
check "a droplet begins a swarm" create a || lab_end
check "a worker in its VPC" create b || lab_end
check "and a manager" create --swarm-join manager c || lab_end
check "  all use their private addresses" is "a=10.128.0.11 b=10.128.0.12 c=10.128.0.13" nodes
check "a service" swarm service create -q --name web --mode global -p 8080:80 lab/box
check "  crosses the VPC" eventually 30 is 3 tasks_seen 2

check "the swarm stops encrypting" swarm swarm update --encryption=false
check "  so a droplet of another region is refused" has "does not encrypt: first run" \
	create --digitalocean-region ams3 d
check "  and no node moves" is "a=10.128.0.11 b=10.128.0.12 c=10.128.0.13" nodes
check "it encrypts again" swarm swarm update --encryption
before=$(containers)
check "  so that droplet joins" has "all nodes move to their public addresses" \
	create --digitalocean-region ams3 --resume d
check "  all use their public addresses" is "a=10.77.0.11 b=10.77.0.12 c=10.77.0.13 d=10.77.0.14" nodes
check "  and keep their containers" is "$before" containers
check "  whose gateways have announced their new MAC addresses" knows_gateway 2
for i in 1 2 3 4; do
	check "  host $i reaches the tasks of all nodes" eventually 60 is 4 tasks_seen $i
done
check "  all is well" eventually 60 swarm health
check "the provider has had no wrong request" is "[4, 4, 0]" left
lab_end
