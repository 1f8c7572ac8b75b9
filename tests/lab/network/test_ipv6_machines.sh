#!/bin/bash
# A computer with only IPv6 creates instances with only IPv6 at the Amazon mock of clouds.py, and
# makes them a swarm.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
export LAB_INIT=systemd LAB_IP=6

lab_begin 2
bare_address() { "$LAB" ip "$1" | tr -d '[]'; }
provider_address=$(bare_address 0) one=$(bare_address 1) two=$(bare_address 2)
export MACHINE_STORAGE_PATH=$LAB_TMP/store SSL_CERT_FILE=$LAB_TMP/ca.pem AWS_EC2_METADATA_DISABLED=true
export AWS_ENDPOINT="[$provider_address]:4443" AWS_ACCESS_KEY_ID=AKID AWS_SECRET_ACCESS_KEY=good \
	AWS_DEFAULT_REGION=us-east-1 AWS_SSH_USER=root
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=provider \
	-addext "subjectAltName=IP:$provider_address" -keyout "$LAB_TMP/key.pem" -out "$SSL_CERT_FILE" 2>/dev/null
"$LAB" x 0 /usr/bin/python3 "$here/../clouds.py" 4443 "$SSL_CERT_FILE" "$LAB_TMP/key.pem" \
	"$(dirname "$("$LAB" dir 1)")/key" "$one" "$two" 2>"$LAB_TMP/provider.log" &
provider=$!
trap 'kill $provider; lab_leave' EXIT

machine() { x 0 "$SWARMBOX" machine "$@"; }
create() { machine create -d amazonec2 --amazonec2-vpc-id vpc-6 "$@"; }
swarm() { machine ssh shop-1 swarmbox "$@"; }
# Prints the numbers of servers, keys and wrong requests that remain at the provider.
left() { x 0 curl -sk "https://$AWS_ENDPOINT/left"; }
ready_nodes() {
	local settings
	settings=$(machine env --swarm --shell bash shop-1) && eval "$settings" && x 0 docker node ls | grep -c Ready
}

check "the provider answers" eventually 60 is "[0, 0, 0]" left
check "a subnet without IPv4 needs the flag" fails "add --amazonec2-ipv6-address-only" create shop-1
check "two instances become a swarm" create --amazonec2-ipv6-address-only --swarm shop shop-1 shop-2
check "their URLs have brackets" has "tcp://\[($one|$two)\]:2376" machine url shop-2
check "docker's CLI reaches the swarm" eventually 10 is 2 eval '(ready_nodes)'
check "it starts a service" swarm service create -q --name web --replicas 2 -p 8080:80 lab/box
for address in "$one" "$two"; do
	check "$address serves it" eventually 10 x 0 curl -sf -m 2 "http://[$address]:8080/cgi-bin/who"
done
check "rm deletes the instances" machine rm -y shop-1 shop-2
check "nothing is left" is "[0, 0, 0]" left
lab_end
