#!/bin/bash
# lb. Alone, in a network of its own: the tests in balancer/. Then in a swarm: routes from labels,
# certificates from secrets, counters. SHORT=1 omits updates under load, zones, and ACME with Pebble.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
. "$here/alone.sh"
lab_begin 2

# These do not use the wire, so a run without IPv4 would only repeat them.
if [ $WIRE = 4 ]; then
	check "alone: HTTP, TLS, PROXY headers, hostile clients" alone protocol
	check "alone: ciphers and certificates" alone tls
	! has_openssl "$SWARMBOX" || check "alone: TLS 1.3" alone openssl
	check "alone: clients that leave, logins, quiet streams" alone exchanges
	check "alone: HTTP/2, TLS to backends, names, passthrough" alone multiplex
	check "alone: one client takes nothing from the others" alone fairness
	check "alone: middlewares, with curl and htpasswd" alone middlewares
	check "alone: ACME with a mock of Boulder" alone automatic
	check "alone: routes, balancing, failures under load" alone balance
	[ -n "${SHORT:-}" ] || check "alone: Pebble, keepalived, HAProxy, nginx, wrk" alone peers
fi

certificate() {
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj "/CN=$1" \
		-addext "subjectAltName=$2" -keyout - 2>/dev/null >"$LAB_TMP/$1"
}
# ask I ARGS...: curl from outside, through host I.
ask() { x 0 curl -sS -i -m $((10 + PATIENCE_S)) --connect-to "::$("$LAB" ip "$1"):" "${@:2}"; }
tasks_seen() { ask "$1" 'http://shop.test/[1-6]' | grep X-Name | sort -u | wc -l; }
secure() { eventually 40 has 'Proto: https' ask "$1" --cacert "$LAB_TMP/$2" https://shop.test; }
label() { sb 1 service update --detach "${@/#/--label-add=}" shop_web; }
cat >"$LAB_TMP/shop.yml" <<END
services:
  web:
    image: lab/box
    command: /usr/bin/python3 -S /backend.py 8000
    volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, $here/backend.py:/backend.py:ro]
    stop_signal: SIGTERM
    healthcheck: { test: "wget -q -O /dev/null http://127.0.0.1:8000", interval: 1s, retries: 90 }
    deploy:
      replicas: 2
      labels: { swarmbox.http.host: shop.test, swarmbox.http.port: "8000" }
END
certificate pebble IP:127.0.0.1
for i in 1 2; do x $i $WIRE_TABLES -P FORWARD DROP; done
check "init" x 1 env SSL_CERT_FILE="$LAB_TMP/pebble" "$SWARMBOX" init --traefik-labels follow --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a stack with two labels" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
for i in 1 2; do check "host $i reaches both tasks" eventually 40 is 2 tasks_seen $i; done
check "also by HTTP/2" has "^HTTP/2 200" ask 2 --http2-prior-knowledge shop.test
check "the daemon can read the counters" eventually 10 has '"shop_web","requests":[1-9]' \
	x 2 cat /run/swarmbox/netmap.json.stats
check "export" has 'server s2 .*:8000' sb 2 lb export haproxy
check "a wrong label is refused" fails 'swarmbox.http.hots: no such setting' label swarmbox.http.hots=x
check "Traefik's labels" label traefik.enable=true 'traefik.http.routers.t.rule=Host(`t.test`)' \
	traefik.http.services.t.loadbalancer.server.port=8000
check "make a route" eventually 10 has X-Name ask 2 t.test

certificate site DNS:shop.test
check "a certificate as a secret" sb 1 secret create site "$LAB_TMP/site"
check "and its label" label swarmbox.http.certificate=site swarmbox.http.redirect=false
check "the manager serves HTTPS" secure 1 site
check "the worker has no key" not x 2 test -e /run/swarmbox/tasks/.keyring
check "until it has the label" sb 1 node update --label-add swarmbox.tls=true h2
certificate site DNS:shop.test
check "a new certificate" sb 1 secret rotate site "$LAB_TMP/site"
for i in 1 2; do check "reaches host $i" secure $i site; done
check "health lists its date" has "shop.test .* site +$(date -u -d "$(openssl x509 -noout -enddate \
	-in "$LAB_TMP/site" | cut -d = -f 2)" +%FT%TZ)" sb 1 health --routes
health() { sb 1 health || true; }
check "a secret without a key" sb 1 secret rotate site "$LAB_TMP/shop.yml"
check "is a problem" eventually 30 has 'certificate site cannot be loaded: no certificate in PEM' health
check "while the last good certificate is served" secure 2 site
openssl req -new -key "$LAB_TMP/site" -subj /CN=old | openssl x509 -req -key "$LAB_TMP/site" -days 0 \
	2>/dev/null | cat - <(openssl pkey -in "$LAB_TMP/site") >"$LAB_TMP/old"
check "an expired certificate" sb 1 secret rotate site "$LAB_TMP/old"
check "is critical" eventually 30 has '^critical .*certificate site expired at' health
check "a good one" sb 1 secret rotate site "$LAB_TMP/site"
check "ends both problems" eventually 30 not has certificate health
check "without the label" sb 1 node update --label-rm swarmbox.tls h2
check "the worker loses the key" eventually 10 has 'Failed to connect' ask 2 -k https://shop.test

# under_load CMD...: no request of wrk fails meanwhile.
under_load() {
	x 0 wrk -t 1 -c 16 -d 25 --timeout 9 -H 'Host: shop.test' "http://$("$LAB" ip 2)" >"$LAB_TMP/wrk" &
	"$@" && wait $! && cat "$LAB_TMP/wrk" && ! grep -E 'Socket errors|Non-2xx' "$LAB_TMP/wrk"
}
# The same by HTTP/2. h2load makes no new connection, so lb must stay.
under_http2_load() {
	local load
	x 0 h2load -c 2 -m 8 -D 25 -H ':authority: shop.test' "http://$("$LAB" ip 2)" >"$LAB_TMP/h2load" &
	load=$!
	"$@" && wait $load && cat "$LAB_TMP/h2load" &&
		grep -E ' [1-9][0-9]* succeeded, 0 failed, 0 errored' "$LAB_TMP/h2load"
}
# A daemon from another file replaces lb, as in an upgrade.
upgrade_and_update() {
	cp "$SWARMBOX" "$LAB_TMP/swarmbox" && x 2 kill -9 "$(daemon 2)" &&
		eventually 10 x 2 "$LAB_TMP/swarmbox" worker --foreground=false &&
		sb 1 service update --force shop_web
}
# Pebble validates at the worker, which knows nothing of the order.
start_pebble() {
	printf '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
		"certificate": "pebble", "privateKey": "pebble", "certificateValidityPeriod": 20}}' >"$LAB_TMP/json"
	x 1 sh -c "cd $LAB_TMP; exec >pebble.log 2>&1
		pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv$((10 - WIRE))= -defaultIPv$WIRE $(bare_address 2) &
		PEBBLE_VA_NOSLEEP=1 pebble -strict -config json -dnsserver 127.0.0.1:8053 &"
	eventually 30 x 1 curl -sk -o "$LAB_TMP/root" https://127.0.0.1:15000/roots/0
}
# HAProxy, in the network of a task, finds all tasks by their SRV name.
haproxy_follows() {
	local id inside
	id=$(d 1 ps -q) && inside="nsenter -n -t $(d 1 inspect -f '{{.State.Pid}}' "$id")"
	printf '%s\n' 'resolvers swarm' "nameserver a $(d 1 exec "$id" sed -n 's/^nameserver //p' /etc/resolv.conf):53" \
		'listen web' 'mode http' 'bind :81' \
		'server-template web 10 _8000._tcp.tasks.web resolvers swarm init-addr none' >"$LAB_TMP/haproxy"
	x 1 $inside sh -c "timeout 20 haproxy -f $LAB_TMP/haproxy >/dev/null 2>&1 &"
	eventually 20 is 2 x 1 $inside sh -c "curl -si 'http://127.0.0.1:81/[1-4]' | grep -i x-name | sort -u | wc -l"
}
if [ -z "${SHORT:-}" ]; then
	check "HAProxy's server-template follows the tasks" haproxy_follows
	check "a zone for the worker" sb 1 node update --label-add swarmbox.zone=eu h2
	check "keeps its requests there" eventually 10 is 1 tasks_seen 2
	check "an upgrade and a rolling update fail no request" under_load upgrade_and_update
	check "automatic certificates" label swarmbox.http.certificate=acme \
		swarmbox.http.acme-url=https://127.0.0.1:14000/dir
	check "without the authority, they are a problem" eventually 30 has 'no automatic certificate for shop.test' health
	check "whose record is a secret" has acme_order-shop.test sb 1 secret ls
	check "that lb does not get" not x 1 sh -c "grep -rs ^.acme_order /run/swarmbox/*/keys"
	check "nor one by HTTP/2" under_http2_load sb 1 service update --force shop_web
	check "and that can be removed" sb 1 secret rm acme_order-shop.test
	check "Pebble" start_pebble
	check "the manager gets one" secure 1 root
	check "as a secret" has acme-shop.test sb 1 secret ls
	check "and the problem ends" eventually 30 not has 'no automatic certificate' health
	check "the worker has only the thumbprint" is acme_thumbprint x 2 cut -d ' ' -f 1 /run/swarmbox/tasks/.keyring
	check "a second manager" sb 1 node promote h2
	sleep 21
	check "serves the renewed certificate" secure 2 root
fi
check "the service goes" sb 1 service rm shop_web
# A request that is under way when the service and its network end gets no answer.
check "and port 80 is free" eventually 10 has 'Failed to connect' ask 2 shop.test -m 0.3
lab_end
