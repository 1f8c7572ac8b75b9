#!/bin/bash
# docs/guides/from-proxy.md, read from its page: lb takes over ports and certificates from nginx on
# h1, and on h2 from a container that stands in for Traefik. The routes name a local authority.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
[ -x /usr/sbin/nginx ] || { unavailable nginx "it is not installed"; lab_end; }
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 2
. "$LAB_TREE/tests/lab/manual/steps.sh"
cd "$LAB_TMP" || exit 1
AUTHORITY=https://127.0.0.1:14000/dir
SWITCH_S=5

filled() {
	sed "1d; s|^curl -s |&--cacert /srv/site.pem --resolve '*:443:127.0.0.1' |
		s|/etc/letsencrypt|/srv/letsencrypt|" "$1"
}
put() { x "$1" install -D -m 755 /dev/stdin "$2"; }
install_host() {
	put "$1" /srv/site.pem <site.pem
	put "$1" /root/swarmbox <"$SWARMBOX" && x "$1" /root/swarmbox daemon install && d "$1" tag lab/box busybox &&
		run_on "$1" "swarmbox init --advertise-addr $(address "$1")"
}
served_by() {
	x "$1" curl -fsSI -m 5 --cacert /srv/site.pem --resolve "$2:443:127.0.0.1" "https://$2"
}
switches_in_time() { eventually "$SWITCH_S" served_by "$@" && not has nginx served_by "$@"; }

start_nginx_site() {
	put 1 /srv/letsencrypt/live/shop.example.org/fullchain.pem <site.pem
	put 1 /srv/letsencrypt/live/shop.example.org/privkey.pem <site.key
	put 1 /srv/nginx.conf <<-END
		user root; daemon off; pid /run/nginx.pid; error_log stderr; events {}
		http {
			access_log off;
			$(for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path /run;"; done)
			server {
				listen 80; listen 443 ssl;
				ssl_certificate /srv/site.pem; ssl_certificate_key /srv/letsencrypt/live/shop.example.org/privkey.pem;
				location / { proxy_pass http://127.0.0.1:8081; }
			}
		}
	END
	put 1 /etc/systemd/system/nginx.service <<-END
		[Service]
		ExecStart=/usr/sbin/nginx -e stderr -c /srv/nginx.conf
		[Install]
		WantedBy=multi-user.target
	END
	run_on 1 'swarmbox compose up -d && systemctl daemon-reload && systemctl enable --now nginx' &&
		eventually 20 served_by 1 shop.example.org &&
		put 1 /srv/shop/compose.override.yml <<<"services: {web: {deploy: {labels: {swarmbox.http.acme-url: '$AUTHORITY'}}}}"
}

start_traefik_site() {
	jq -n --rawfile chain site.pem --rawfile key site.key '{unused: {Certificates: null}, letsencrypt: {Certificates:
		[{domain: {main: "wiki.example.org"}, certificate: ($chain | @base64), key: ($key | @base64)}]}}' |
		put 2 /srv/traefik/acme.json
	put 2 /root/compose.yml <<-'END'
		services:
		  wiki:
		    image: busybox
		    command: sh -c "echo Welcome >/tmp/index.html && exec httpd -f -h /tmp"
		    init: true
		    labels:
		      - traefik.enable=true
		      - traefik.http.routers.wiki.rule=Host(`wiki.example.org`)
		      - traefik.http.routers.wiki.tls.certresolver=letsencrypt
	END
	d 2 run -d --init --name traefik -p 80:80 -p 443:443 busybox httpd -f &&
		run_on 2 "swarmbox swarm update --traefik-acme url=$AUTHORITY && swarmbox compose up -d"
}

check "a certificate" openssl req -x509 -nodes -days 90 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=example.org \
	-addext subjectAltName=DNS:shop.example.org,DNS:wiki.example.org -keyout site.key -out site.pem
for i in 1 2; do check "host $i is a swarm" install_host "$i" || lab_end; done
take_page docs/guides/from-proxy.md
check "the way back: a release without the labels" run_on 1 \
	'rm compose.override.yml && sed -i "/deploy:/,\$d" compose.yml && swarmbox compose up -d --wait'
check "  lets nginx serve again" eventually 20 eval \
	'run_on 1 "systemctl restart nginx" && sleep 1 && has "^Server: nginx" served_by 1 shop.example.org'
check "the way back frees Traefik's ports" run_on 2 'swarmbox swarm update --traefik-labels ignore'
check "  so another container gets them" eventually 20 d 2 run --rm -p 80:80 -p 443:443 busybox true
lab_end
