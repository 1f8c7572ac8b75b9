#!/bin/bash
# Consul's clients read the catalog, at a port with the operator's own certificate. They come from
# conda-forge: Debian has no Traefik, and its Prometheus lacks Consul's discovery.
. "$(dirname "$0")/../lib.sh"
clients=$("$LAB_TREE/tools/pinned" traefik 2>&1) || { unavailable "Consul's clients" "$clients"; lab_end; }
clients=${clients%/bin/traefik}
lab_begin 1
cd "$LAB_TMP" || exit

certificate() {
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=swarm -addext subjectAltName=IP:127.0.0.1 \
		-keyout key.pem -out cert.pem && cat cert.pem key.pem >both.pem && sb 1 secret "$1" page both.pem
}
served() { x 1 curl -fsS --cacert cert.pem https://127.0.0.1:2378/ -o /dev/null; }
targets() { x 1 curl -fsS 'http://127.0.0.1:9090/api/v1/targets?state=active' | grep -o '"scrapeUrl":"http://10[0-9.]*:80/' | wc -l; }
backends() { x 1 curl -fsS -H "Host: shop.example" 'http://127.0.0.1:8000/cgi-bin/who?[1-9]' | sort -u | wc -l; }

check "init" sb 1 init --web --web-cert page
check "a missing certificate is named" fails "secret page not found" sb 1 web
for how in create rotate; do
	check "secret $how" certificate $how
	check "  and the port has that certificate" eventually 20 served
done
check "a network" sb 1 network create -d overlay front
check "a service" sb 1 service create -q --name web --network front --replicas 2 -l swarmbox.catalog.port=80 \
	-l traefik.enable=true -l 'traefik.http.routers.web.rule=Host(`shop.example`)' lab/box
secret=$(sb 1 web token clients)
cat >prometheus.yml <<END
scrape_configs:
- job_name: consul
  consul_sd_configs:
  - {server: "127.0.0.1:2378", scheme: https, token: "$secret", refresh_interval: 1s, tls_config: {ca_file: cert.pem}}
END
x 1 "$clients/bin/prometheus" --config.file=prometheus.yml >prometheus.log 2>&1 & disown
x 1 "$clients/bin/traefik" --entrypoints.web.address=:8000 --global.checknewversion=false \
	--providers.consulcatalog.{exposedbydefault=false,refreshinterval=1s} \
	--providers.consulcatalog.endpoint.{address=127.0.0.1:2378,scheme=https,token="$secret",tls.ca=cert.pem} \
	>traefik.log 2>&1 & disown
for n in 2 3; do
	check "$n replicas" sb 1 service scale -d web=$n
	check "  Prometheus finds them" eventually 40 is $n targets || tail -n 5 prometheus.log
	check "  Traefik reaches them" eventually 40 is $n backends || tail -n 5 traefik.log
done
status() { x 1 curl -sS -o /dev/null -w '%{http_code}' -H 'Host: shop.example' "127.0.0.1:8000$1" "${@:2}"; }
check "a router with a password" sb 1 service update -d web --label-add traefik.http.routers.admin.middlewares=login \
	--label-add 'traefik.http.routers.admin.rule=Host(`shop.example`) && Path(`/admin`)' \
	--label-add "traefik.http.middlewares.login.basicauth.users=ann:$(openssl passwd -apr1 right)"
check "  stays closed without its hash" eventually 20 is 401 status /admin -u '(hidden):*'
lab_end
