#!/bin/bash
# The data plane at a larger size: five hosts, 1,000 services, a rolling update under wrk, a reboot,
# and a host with ufw's policies.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
lab_begin 5
for i in 1 2 3 4 5; do x $i iptables -P FORWARD DROP; done
cp -a /etc/ufw "$LAB_TMP/ufw"
x 5 mount --bind "$LAB_TMP/ufw" /etc/ufw
check "ufw is on" x 5 sh -c 'ufw logging off; ufw allow 2377/udp; ufw --force enable; iptables -S INPUT | grep "P INPUT DROP"'
check "init" sb 1 init --advertise-addr "$(address 1)" --default-addr-pool-mask-length 20
for i in 2 3 4 5; do check "host $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "a network" sb 1 network create -d overlay shop
check "three servers" traffic_server --name web --replicas 3 --network shop -p 8080:80 \
	--constraint node.role==worker
check "a client" sb 1 service create --name client --network shop --constraint node.hostname==h5 lab/box
check "a container of the engine's own" d 5 run -d -p 8081:80 lab/box

answers() { is ok x 0 curl -s -m 2 "http://$("$LAB" ip "$1"):${2:-8080}/"; }
client() { d 5 exec "$(d 5 ps -q --filter name=client)" "$@"; }
for i in 1 2 3 4 5; do check "host $i answers" eventually 10 answers $i; done
check "ufw reloads" x 5 ufw reload
check "names and virtual IPs work behind it" eventually 10 is ok client timeout 3 wget -q -O - http://web/
check "and the engine's own port" x 0 curl -sf -m 2 "http://$("$LAB" ip 5):8081/cgi-bin/who"

# load NAME HOST WRK-OPTION...: requests in the background, until SIGINT.
load() { host_enter 0 wrk -t 1 -c 4 -d 300 --timeout 10 "${@:3}" "http://$("$LAB" ip "$2"):8080/" >"$LAB_TMP/$1"; }
load keep-alive 1 &
loads=($!)
load close 5 -H 'Connection: close' &
loads+=($!)
check "a rolling update under wrk" sb 1 service update --force web
kill -INT "${loads[@]}"
wait "${loads[@]}"
no_errors() { cat "$1"; grep -qE '[0-9]{4} requests in' "$1" && not grep -qE 'errors|Non-2xx' "$1"; }
for kind in keep-alive close; do
	check "  $kind: no error in $(grep -oE '[0-9]+ requests' "$LAB_TMP/$kind")" no_errors "$LAB_TMP/$kind"
done

{
	printf 'networks: {shop: {external: true}}\nservices:\n'
	for n in $(seq 1000); do
		echo "  s$n: {image: lab/box, networks: [shop], ports: ['$((10000 + n)):80'], deploy: {placement: {constraints: [node.hostname==h$((n % 250 ? 0 : 2))]}}}"
	done
} >"$LAB_TMP/many.yml"
check "1,000 services with ports, four of them with a running task" sb 1 stack deploy --detach --resolve-image never -c "$LAB_TMP/many.yml" many
check "each has its own virtual IP" eventually 30 is 1000 \
	client sh -c 'for n in $(seq 1000); do nslookup -type=a s$n | grep "^Address: 10"; done | sort -u | wc -l'
for i in 1 2 3 4 5; do
	check "host $i answers for the last" eventually 30 x 0 curl -sf -m 2 "http://$("$LAB" ip $i):11000/cgi-bin/who"
done

check "a host reboots" eval '"$LAB" crash 4 && "$LAB" boot 4 && start 4'
check "and answers again" eventually 30 answers 4
lab_end
