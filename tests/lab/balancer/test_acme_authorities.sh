#!/bin/bash
# ACME in a swarm. Traefik's routers order from the swarm's authority, with an external account. An
# authority may take longer than the daemon's patience with its helpers.
# shellcheck disable=SC2016 # rules have backticks
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 1

health() { sb 1 health || true; }
log() { x 1 cat /run/swarmbox/swarmbox.log; }
is_patient() { not has hangs health && not has hangs log; }
start_silent_server() {
	x 1 sh -c "python3 -c 'import socket, time
s = socket.create_server((\"127.0.0.1\", 14001))
time.sleep(999)' >/dev/null 2>&1 &"
	eventually 10 x 1 bash -c ': </dev/tcp/127.0.0.1/14001'
}

start_pebble() {
	echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
		"certificate": "pebble", "privateKey": "pebble", "externalAccountBindingRequired": true,
		"externalAccountMACKeys": {"id": "'"$key"'"}}}' >"$LAB_TMP/json"
	x 1 sh -c "cd $LAB_TMP; exec >pebble.log 2>&1
		pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv6= -defaultIPv4 $("$LAB" ip 1) &
		PEBBLE_VA_NOSLEEP=1 pebble -config json -dnsserver 127.0.0.1:8053 &"
	eventually 30 x 1 curl -sk -o "$LAB_TMP/root" https://127.0.0.1:15000/roots/0
}
secure() { x 0 curl -sSi --cacert "$LAB_TMP/root" --connect-to "::$("$LAB" ip 1):" "https://$1"; }
key=$(printf '%043d' 0)
echo "id:$key" >"$LAB_TMP/account"
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=pebble \
	-addext subjectAltName=IP:127.0.0.1 -keyout - 2>/dev/null >"$LAB_TMP/pebble"

check "init" x 1 env SSL_CERT_FILE="$LAB_TMP/pebble" "$SWARMBOX" init --traefik-labels follow --advertise-addr "$(address 1)"
check "Pebble" start_pebble
check "its account as a secret" sb 1 secret create account "$LAB_TMP/account"
check "a wrong authority is refused" fails 'traefik-acme: .*https://' sb 1 swarm update --traefik-acme url=ca
check "Pebble is the authority" sb 1 swarm update \
	--traefik-acme url=https://127.0.0.1:14000/dir,email=ann@example.org,eab=account
check "a router with a resolver" sb 1 service create -d --name routed --no-resolve-image \
	--label traefik.enable=true --label 'traefik.http.routers.r.rule=Host(`r.test`)' \
	--label traefik.http.routers.r.tls.certresolver=le lab/box sleep 1000
check "gets its certificate there" eventually 30 has '^HTTP/2 ' secure r.test
check "and keeps the account's secret" fails 'in use.*routed' sb 1 secret rm account

ip=$("$LAB" ip 1)
check "a route whose host is an IP address" sb 1 service create -d --name bare --replicas 0 --no-resolve-image \
	--label=swarmbox.http.{host="$ip",port=80,certificate=acme,acme-url=https://127.0.0.1:14000/dir} lab/box
check "gets a certificate for that address" eventually 30 has '^HTTP/2 ' secure "$ip"
check "which does not displace the other" has '^HTTP/2 ' secure r.test

check "a server that never answers" start_silent_server
check "is a route's authority" sb 1 service create -d --name web --no-resolve-image \
	--label swarmbox.http.host=shop.test --label swarmbox.http.port=80 --label swarmbox.http.certificate=acme \
	--label swarmbox.http.acme-url=https://127.0.0.1:14001/dir lab/box sleep 1000
check "acme may wait for it" always 25 is_patient
check "health has the reason" eventually 60 has 'no automatic certificate for shop.test' health
check "and acme has never counted as hanging" is_patient
lab_end
