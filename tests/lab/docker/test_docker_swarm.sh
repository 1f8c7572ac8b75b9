#!/bin/bash
# swarmbox beside Docker's own swarm mode and its OpenAPI file (Debian's, or $OPENAPI), and the service
# discovery of Prometheus and Traefik.
. "$(dirname "$0")/../lib.sh"
cli=$("$LAB_TREE/tools/pinned" docker 2>&1) || { unavailable "CLI 29" "$cli"; lab_end; }
lab_begin 2 --node-generic-resource gpu=2
T=$LAB_TMP
SCRIPTS=$LAB_TREE/tests/lab/docker
API=unix:///run/swarmbox/docker.sock

record() {
	PATH=${cli%/*}:$PATH python3 "$SCRIPTS/compare.py" record /proc/{"$("$LAB" pid 1)","$("$LAB" pid 2)"}/root/run/"$1" "$(address 1)" >"$T/$2"
}
fetch_openapi() {
	(cd "$T" && apt-get -qq download golang-github-docker-docker-dev &&
		dpkg-deb --fsys-tarfile golang-*.deb | tar -xO --wildcards '*/api/swagger.yaml' >swagger.yaml)
}
targets() { x 1 curl -s localhost:9090/api/v1/targets | grep -oE '"scrapePool":"[a-z]*"' | cut -d'"' -f4 | sort | xargs; }
backends() { for _ in {1..9}; do x 1 curl -sf -m 2 -H 'Host: shop' localhost:8000/cgi-bin/who; done | sort -u | wc -l; }

check "the commands use each flag of CLI 29" env PATH="${cli%/*}:$PATH" python3 "$SCRIPTS/compare.py" flags && cat "$T/out"
check "two daemons" eval 'start 1 && start 2'
check "docker's commands on swarmbox" record swarmbox/docker.sock ours
[ -n "${OPENAPI:-}" ] || check "the OpenAPI file" fetch_openapi
check "all answers are valid" x 1 /usr/bin/python3 "$SCRIPTS/openapi.py" "${OPENAPI:-$T/swagger.yaml}" && cat "$T/out"

check "a swarm" eval 'sb 1 init && join 2 --token "$(token 1 worker)" "$(address 1)" && sb 1 network create front'
check "a service" sb 1 service create -q --name web --replicas 2 --network front \
	-l 'traefik.http.routers.web.rule=Host(`shop`)' -l traefik.http.services.web.loadbalancer.server.port=80 lab/box
if command -v prometheus >/dev/null; then
	for role in nodes services tasks; do
		echo "- {job_name: $role, dockerswarm_sd_configs: [{host: '$API', role: $role}]}"
	done | sed '1i scrape_configs:' >"$T/prometheus.yml"
	x 1 prometheus --config.file "$T/prometheus.yml" --storage.tsdb.path /run/prometheus >"$T/log" 2>&1 &
	check "Prometheus finds all" eventually 60 is "nodes nodes services tasks tasks" targets || tail -n 5 "$T/log"
else
	unavailable Prometheus "not installed"
fi
if traefik=$("$LAB_TREE/tools/pinned" traefik 2>&1); then
	check "Traefik as a service" sb 1 service create -q --name traefik --network front -p 8000:80 \
		--constraint node.role==manager --mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock \
		--mount "type=bind,src=$traefik,dst=/traefik" \
		$(for dir in /lib /lib64; do echo --mount type=bind,ro,src=$dir,dst=$dir; done) \
		lab/box /traefik --global.checknewversion=false --providers.swarm.refreshSeconds=1
	check "reaches both tasks" eventually 60 is 2 backends
	check "and a third one" eval 'sb 1 service scale -q web=3 && eventually 30 is 3 backends'
else
	unavailable Traefik "$traefik"
fi
if program=$("$LAB_TREE/tools/pinned" docker-compose 2>&1); then
	compose() { x 1 env DOCKER_HOST=$API "$program" -p c -f "$T/compose.yml" "$@"; }
	echo '{services: {a: {image: lab/box, networks: [default, open]}, b: {image: lab/box, scale: 20}},
	  networks: {open: {external: true}}}' | tr -d '\t' >"$T/compose.yml"
	check "docker compose up" eval 'sb 1 network create --attachable open &&
		sb 1 service create -q --name far --network open --constraint node.role==worker lab/box && compose up -d'
	for name in far b; do
		check "its container reaches $name" eventually 20 compose exec -T a timeout 5 wget -qO- $name/cgi-bin/who
	done
	check "a second up changes nothing" has 'c-a-1 +Running' compose up -d
else
	unavailable "docker compose" "$program"
fi

for i in 1 2; do host_clean $i; done
check "docker's commands on Docker" record docker.sock theirs
check "give the same output" python3 "$SCRIPTS/compare.py" "$T"/{theirs,ours} && cat "$T/out"
lab_end
