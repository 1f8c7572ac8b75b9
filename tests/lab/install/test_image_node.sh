#!/bin/bash
# The command of docs/reference/install.md, read from that page, makes full nodes of the image.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
command -v pebble >/dev/null || { unavailable "the image as a full node" "no pebble"; lab_end; }
lab_begin 2

line=$(sed -n '/^## In a container/,/^## Small/{/^    /p}' "$LAB_TREE/docs/reference/install.md")
sb() { d "$1" exec -i swarmbox swarmbox "${@:2}"; }
task() { d "$1" exec "$(d "$1" ps -q -f "name=$2")" "${@:3}"; }
start_pebble() {
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=pebble \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$LAB_TMP/key" -out "$LAB_TMP/pebble" 2>/dev/null
	x 1 sh -c "cat $LAB_TMP/pebble >>/etc/ssl/certs/ca-certificates.crt"
	echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
		"certificate": "pebble", "privateKey": "key"}}' >"$LAB_TMP/json"
	x 1 sh -c "cd $LAB_TMP; exec >pebble.log 2>&1
		pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv6= -defaultIPv4 $("$LAB" ip 2) &
		PEBBLE_VA_NOSLEEP=1 pebble -config json -dnsserver 127.0.0.1:8053 &"
	eventually 30 x 1 curl -sk -o "$LAB_TMP/root" https://127.0.0.1:15000/roots/0
}

for i in 1 2; do
	x $i iptables -P FORWARD DROP
	check "host $i has the image" x $i env BUILD="$(dirname "$SWARMBOX")" "$LAB_TREE/tools/image"
done
check "an ACME server that only the host trusts" start_pebble
check "the documented command" x 1 sh -c "$line"
check "  makes a swarm" eventually 10 sb 1 node ls
joins=$(sb 1 swarm join-token worker | grep -o 'join --token.*')
if [ ! -e /sys/module/wireguard ]; then
	run=${line% init} device=" --device /dev/net/tun"
	check "a container without the TUN device" x 2 sh -c "${run/"$device"/} $joins"
	check "  is refused" eventually 20 has 'node cannot, as .*start its container with --device /dev/net/tun' d 2 logs swarmbox
	check "  and is no node" is h1 sb 1 node ls --format '{{.Hostname}}'
	d 2 rm -f swarmbox >/dev/null
fi
check "with the words of join-token" x 2 sh -c "${line% init} $joins"
check "  a worker" eventually 20 has 'h2 .*Ready' sb 1 node ls
for options in plain 'secure --opt encrypted'; do
	name=${options%% *}
	# shellcheck disable=SC2086
	check "a $name network" sb 1 network create -d overlay $options
	for i in 1 2; do
		check "  a service on host $i" sb 1 service create -q --name "$name$i" --hostname "$name$i" \
			--network "$name" --constraint node.hostname==h$i lab/box
	done
	vip=$(sb 1 service inspect -f '{{json .Endpoint.VirtualIPs}}' "${name}2" | grep -oP '"Addr":"\K[0-9.]+')
	check "  its name is a virtual IP" eventually 10 has "Address: $vip\$" task 1 "${name}1" nslookup -type=a "${name}2"
	check "  which leads to the other host" eventually 20 has "^${name}2 " \
		task 1 "${name}1" timeout 5 wget -qO- "http://$vip/cgi-bin/who"
done
check "a service with ACME and a volume" sb 1 service create -q --name shop -p 8080:80 \
	--label swarmbox.http.host=shop.test --label swarmbox.http.certificate=acme \
	--label swarmbox.http.acme-url=https://127.0.0.1:14000/dir --mount source=data,target=/data \
	--copy-every 2s lab/box
check "  the manager has its certificate" eventually 30 x 0 curl -sSf -m 5 --cacert "$LAB_TMP/root" \
	--resolve "shop.test:443:$("$LAB" ip 1)" https://shop.test/cgi-bin/who
for i in 1 2; do
	check "  host $i serves its published port" x 0 curl -sSf -m 20 "http://$("$LAB" ip $i):8080/cgi-bin/who"
done
check "  its volume is copied" eventually 30 has '^on h' sb 1 service ps --format '{{.VolumeCopy}}' shop
check "half-closed connections stay" eventually 10 is 3600 x 2 sysctl -n net.netfilter.nf_conntrack_tcp_timeout_close_wait
check "doctor finds nothing missing" not has "lacks|iptables|modprobe" eval 'sb 1 doctor; [ $? != 1 ]'
# Prints what `health` reports, except the expected notice that the volume is on the only manager
# and so cannot fail over.
other_problems() {
	local report
	report=$(sb 1 health) && sed -E '/^All is well|^notice .*is the only manager/d' <<<"$report"
}
check "all is well" eventually 20 is "" other_problems

for option in '--cap-add NET_ADMIN' '--cap-add KILL' '-v /:/host:ro' '-v /proc/sys/net:/host-net' \
	'--device /dev/net/tun'; do
	if [[ $option = --device* ]] && [ -e /sys/module/wireguard ]; then
		skip "without $option" "this kernel has WireGuard"
		continue
	fi
	d 2 rm -f swarmbox >/dev/null
	check "without $option" x 2 sh -c "${line/"$option"/}"
	check "  doctor names it" has "lacks '$option'" sb 2 doctor
	check "  and blames no module" not has "modprobe (nf_tables|vxlan|wireguard)" eval 'sb 2 doctor; [ $? = 2 ]'
	check "  health names it" eventually 20 has "h2.*lacks '$option'" sb 1 health
done
lab_end
