#!/bin/bash
# docs/guides/from-proxy.md, read from its page, with Debian's nginx and a real Traefik. Pebble stands in
# for Let's Encrypt, and has issued the certificate in Traefik's acme.json. A steady client outside the
# host measures the outage of each switch; the figures are printed, and not checked.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
for program in nginx pebble jq; do
	command -v $program >/dev/null || { unavailable "the guide" "$program is missing"; lab_end; }
done
TRAEFIK=''
pinned_find TRAEFIK traefik
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 1
. "$LAB_TREE/tests/lab/manual/steps.sh"
cd "$LAB_TMP" || exit 1
ip=$("$LAB" ip 1) visitor='' renewals=0
authority=https://$ip:14000/dir
trust_store=/etc/ssl/certs/ca-certificates.crt

filled() { sed 1d "$1"; }
put() { x 1 install -D -m 755 /dev/stdin "$1"; }
trust() { tee -a trusted | x 1 sh -c "cat >>$trust_store"; }
# certificate NAME ALTERNATIVE_NAME: writes NAME.pem and NAME.key.
certificate() {
	openssl req -x509 -nodes -days 90 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj "/CN=$1" \
		-addext "subjectAltName=$2" -keyout "$1.key" -out "$1.pem" && trust <"$1.pem"
}

install_host() {
	put /root/swarmbox <"$SWARMBOX" && x 1 /root/swarmbox daemon install &&
		x 1 sh -c "echo $ip shop.example.org wiki.example.org >>/etc/hosts" &&
		d 1 tag lab/box busybox
}

start_pebble() {
	certificate pebble "IP:$ip" && cat pebble.pem pebble.key | put /srv/pebble.pem || return
	put /srv/pebble.json <<-'END'
		{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
		"certificate": "/srv/pebble.pem", "privateKey": "/srv/pebble.pem"}}
	END
	x 1 systemd-run pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv6= -defaultIPv4 "$ip" &&
		x 1 systemd-run -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 \
			pebble -config /srv/pebble.json -dnsserver 127.0.0.1:8053 &&
		eventually 30 x 1 curl -sf -o /srv/root.pem "https://$ip:15000/roots/0" && x 1 cat /srv/root.pem | trust
}

# Makes the project order its certificates from Pebble. The HTML comments in the manual's page call
# this function.
use_pebble() {
	run_on 1 "echo 'services: {web: {deploy: {labels: {swarmbox.http.acme-url: \"$authority\"}}}}' >compose.override.yml"
}
is_served() { is "Welcome" x 1 curl -sS "https://$1.example.org"; }
is_from_pebble() { x 1 curl -sSf --cacert /srv/root.pem --capath /nonexistent "https://$1.example.org"; }
lb_has_ports() { has swarmbox x 1 ss -Hltnp 'sport = 80' && has swarmbox x 1 ss -Hltnp 'sport = 443'; }
waits_for_ports() { has 'port 443/tcp.*in use' run_on 1 'swarmbox health || true'; }

start_nginx() {
	local live=/etc/letsencrypt/live/shop.example.org
	certificate shop DNS:shop.example.org && put "$live"/fullchain.pem <shop.pem && put "$live"/privkey.pem <shop.key || return
	put /etc/nginx/conf.d/shop.conf <<-END
		server {
		listen 443 ssl;
		listen [::]:443 ssl;
		server_name shop.example.org;
		ssl_certificate $live/fullchain.pem;
		ssl_certificate_key $live/privkey.pem;
		location / { proxy_pass http://127.0.0.1:8081; }
		}
	END
	run_on 1 'swarmbox compose up --wait; mkdir -p /var/log/nginx /var/lib/nginx
		systemctl unmask nginx; systemctl enable nginx; systemctl restart nginx' && eventually 10 is_served shop && use_pebble
}

start_traefik() {
	local resolver=--certificatesresolvers.letsencrypt.acme
	run_on 1 'mkdir /srv/wiki; cd /srv/wiki; cat >compose.yml' <<-'END' || return
		services:
		  web:
		    image: busybox
		    command: sh -c "echo Welcome >/tmp/index.html && exec httpd -f -h /tmp"
		    init: true
		    networks: [proxy]
		    labels:
		      - traefik.enable=true
		      - traefik.http.routers.wiki.rule=Host(`wiki.example.org`)
		      - traefik.http.routers.wiki.tls.certresolver=letsencrypt
		      - traefik.http.services.wiki.loadbalancer.server.port=80
		networks: {proxy: {external: true}}
	END
	d 1 network create proxy && run_on 1 "swarmbox swarm update --traefik-acme url=$authority; swarmbox compose up --wait" &&
		d 1 run -d --name traefik --restart always --network proxy -p 80:80 -p 443:443 --stop-signal SIGTERM \
			-v /var/run/docker.sock:/var/run/docker.sock -v "$TRAEFIK:/traefik:ro" -v /lib:/lib:ro -v /lib64:/lib64:ro \
			-v /srv/traefik:/data -v "$trust_store":"$trust_store":ro lab/box /traefik --global.checknewversion=false \
			--providers.docker --providers.docker.exposedbydefault=false --providers.docker.network=proxy \
			--entrypoints.web.address=:80 --entrypoints.websecure.address=:443 "$resolver.caserver=$authority" \
			"$resolver".storage=/data/acme.json "$resolver".httpchallenge.entrypoint=web || return
	eventually 60 is_served wiki && eventually 10 x 1 grep -q wiki.example.org /srv/traefik/acme.json && return
	d 1 logs traefik
	return 1
}

serial() { x 1 openssl s_client -connect "$1.example.org:443" </dev/null | openssl x509 -noout -serial; }
is_renewed() { not is "$2" serial "$1" && is_from_pebble "$1"; }
# renews SITE: when the imported certificate is due, lb replaces it with one from the authority.
# lb reads the dates once an hour and when the routes change, so the test changes a default.
renews() {
	local before
	before=$(serial "$1") || return
	openssl req -x509 -new -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=due -keyout due.key \
		-addext "subjectAltName=DNS:$1.example.org" | openssl x509 -key due.key -days 0 | cat - due.key |
		run_on 1 "swarmbox secret rotate acme-$1.example.org -" &&
		run_on 1 "swarmbox swarm update --route-defaults slow-request=$((++renewals + 1))s" &&
		eventually 60 is_renewed "$1" "$before"
}

# A router with a secret beside "acme" still orders from the swarm's authority, without a warning.
orders_beside_a_secret() {
	local update='swarmbox service update --detach wiki_web --label-add swarmbox.http.certificate'
	certificate own DNS:wiki.example.org && cat own.pem own.key | run_on 1 'swarmbox secret create own -' &&
		run_on 1 "$update=own" && eventually 10 exits 60 is_from_pebble wiki &&
		run_on 1 'swarmbox secret rm acme-wiki.example.org' &&
		not has warning run_on 1 "$update=own,acme 2>&1" &&
		eventually 60 has acme-wiki.example.org run_on 1 'swarmbox secret ls'
}

# visits_begin SITE: until visits_stop, the file `visits` gets the time and the result of each request.
visits_begin() {
	rm -f stop
	x 0 python3 "$LAB_TREE/tests/lab/manual/visitor.py" "$ip" "$1.example.org" trusted stop >visits &
	visitor=$!
	eventually 10 is_visited
}
is_visited() { has ' ok$' tail -n 1 visits; }
visits_stop() { eventually 10 is_visited && touch stop && wait "$visitor"; }
# visits_end SWITCH: stops the visitor, and appends the failed requests and the outage to the file
# `outages`, under the name SWITCH. The outage lasts from the answer before the first failure to the
# answer after the last.
visits_end() {
	visits_stop && awk -v name="$1" '$2 != "ok" { failed++; is_down = 1; next }
		!failed { from = to = $1 } is_down { to = $1; is_down = 0 }
		END { printf "      %s: %d of %d requests failed, in %.2f s\n", name, failed, NR, to - from }' visits >>outages
}

check "the host is installed" install_host || lab_end
check "Pebble" start_pebble || lab_end
check "init" run_on 1 "swarmbox init --advertise-addr $(address 1)"
take_page docs/guides/from-proxy.md
touch stop outages
cat outages
lab_end
