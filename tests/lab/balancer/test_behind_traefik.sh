#!/bin/bash
# A real Traefik asks for a password at its entry point. No `up`, `stop` or `down` of its project or
# of the site's gives the site without that password, until the operator lets lb follow the labels.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
TRAEFIK=''
pinned_find TRAEFIK traefik
lab_begin 2

cat >"$LAB_TMP/proxy.yaml" <<END
services:
  traefik:
    image: lab/box
    command: [/traefik, --providers.docker, --providers.docker.exposedbydefault=false,
      --providers.docker.network=sites, --entrypoints.web.address=:80,
      --entrypoints.web.http.middlewares=gate@docker, --global.checknewversion=false]
    ports: ["\$PORT"]
    volumes: [/var/run/docker.sock:/var/run/docker.sock:ro, $TRAEFIK:/traefik:ro, /lib:/lib:ro, /lib64:/lib64:ro]
    labels:
      traefik.enable: "true"
      traefik.http.middlewares.gate.basicauth.users: "ann:{SHA}$(printf right | openssl sha1 -binary | base64)"
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname==h1]}}
networks: {default: {name: sites, external: true}}
END
cat >"$LAB_TMP/wiki.yaml" <<'END'
services:
  web:
    image: lab/box
    labels:
      traefik.enable: "true"
      traefik.http.routers.wiki.rule: Host(`wiki.test`)
      traefik.http.routers.wiki.entrypoints: web
      traefik.http.services.wiki.loadbalancer.server.port: "80"
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname==h1]}}
networks: {default: {name: sites, external: true}}
END

# project NAME up|stop|down: runs that compose command on the project NAME.
project() {
	local verb=("$2")
	[ "$2" != up ] || verb=(up -d --wait)
	x 1 env PORT="$PORT" "$SWARMBOX" compose -p "$1" -f "$LAB_TMP/$1.yaml" "${verb[@]}" 2>&1
}
# status HOST ADDRESS ARGS...: prints the status of a request from HOST, or 000 if there is no
# answer.
status() {
	x "$1" curl -s -o /dev/null -w '%{http_code}\n' -m 1 -H 'Host: wiki.test' "$2/cgi-bin/who" "${@:3}" || true
}
# Asks at both nodes from outside, and at the loopback of Traefik's host.
statuses() { status 0 "$("$LAB" ip 1)"; status 0 "$("$LAB" ip 2)"; status 1 127.0.0.1; status 1 127.0.0.1:8000; }
is_closed() { not has 200 statuses; }
health() { sb 1 health || true; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a network" sb 1 network create -d overlay --attachable sites
advice='swarm update --traefik-labels follow'
for PORT in 80:80 127.0.0.1:8000:80; do
	entry=(0 "$("$LAB" ip 1)")
	[ "$PORT" = 80:80 ] || entry=(1 127.0.0.1:8000)
	check "Traefik at $PORT" project proxy up
	check "  the site's deploy does not name the setting" not has "$advice" project wiki up
	check "  Traefik admits its user" eventually 40 is 200 status "${entry[@]}" -u ann:right
	check "  and asks all others" is 401 status "${entry[@]}"
	check "  the site is closed" is_closed
	for step in proxy:{stop,down} wiki:{stop,up,down,up} proxy:up wiki:down proxy:{stop,up} wiki:up \
		proxy:down; do
		check "  $step" project "${step%:*}" "${step#*:}"
		check "    leaves the site closed" always 1 is_closed
	done
done

check "without Traefik, a deploy names the setting" has "$advice" project wiki up
check "  and so does health" has "$advice" health
check "that one command" sb 1 swarm update --traefik-labels follow
for i in 1 2; do check "  gives the site at h$i" eventually 20 is 200 status 0 "$("$LAB" ip $i)"; done
check "  and ends the advice" not has "$advice" health
check "the other value" sb 1 swarm update --traefik-labels ignore
check "  closes the site again" eventually 20 is_closed
check "  without advice" not has "$advice" project wiki up
lab_end
