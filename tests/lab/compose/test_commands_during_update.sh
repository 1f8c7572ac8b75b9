#!/bin/bash
# Beside a successor that crashes, and beside a successor that does not listen, each command means
# the container that serves. The first project runs on the manager, the second on the other host.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
lab_begin 2
IP=$("$LAB" ip 1)

# write VERSION PROGRAM: prints a Compose file whose service has this version and runs PROGRAM.
write() {
	cat <<-END
		services:
		  web:
		    image: lab/box
		    restart: always
		    stop_grace_period: 1s
		    command: [sh, -c, 'echo $1 | tee /www/index.html; $2']
		    labels: {swarmbox.http.host: $site.test, swarmbox.http.port: 80}
		    deploy:
		      update_config: {order: start-first}
		      placement: {constraints: [node.hostname==h$site_host]}
	END
} >"$LAB_TMP/$site.yaml"
c() { sb 1 compose -p "$site" -f "$LAB_TMP/$site.yaml" "$@"; }
get() { x 0 curl -fsS -m 5 -H "Host: $site.test" "$IP/"; }
state() { d "$site_host" inspect -f '{{.State.Status}}' "$serving"; }
copied() { c cp web:/www/index.html - 2>/dev/null | tar -xO; }
listed() { api 1 ps --no-trunc --filter "label=com.docker.compose.project=$site" "$@"; }
view() { x 1 curl -fsS -H "X-Swarmbox-Level: $NEW_LEVEL" --unix-socket /run/swarmbox/docker.sock http://node/swarm/view; }

# beside NAME HOST PROGRAM: deploys a working release, and then tests commands during an update to
# PROGRAM.
beside() {
	site=$1 site_host=$2
	write v1 'exec httpd -f -p 80 -h /www'
	check "$site: the first release runs" c up --wait
	serving=$(c ps -q)
	write v2 "$3"
	check "  the second does not get ready" exits 1 c up --wait --wait-timeout 5
	check "  logs tells its lines apart" eventually 20 has '^web-1 \(new\) +\| v2' c logs
	check "  ps lists the first" is "$serving" c ps -q
	check "  ps --all adds the second" has "^$site-web-1 .*\(new\)" c ps -a
	check "  exec" is v1 c exec -T web cat /www/index.html
	check "  service exec" is v1 sb 1 service exec "${site}_web" cat /www/index.html
	check "  cp" is v1 copied
	check "  top" has httpd c top
	check "  docker ps" is "$serving" listed -q
	check "    --all adds the second by its task's name" has "${site}_web\.1\." listed -a
	check "  the page knows the second" has "\"${site}_web\".*\"successors\":\[\"" view
	check "  pause" c pause
	check "    freezes the first" is paused state
	check "    which ps keeps listing" always 3 is "$serving" c ps -q
	check "    and which keeps its name" is "$serving" api 1 inspect -f '{{.Id}}' "$site-web-1"
	check "  unpause" c unpause
	check "    lets it serve again" eventually 10 is v1 get
	check "  kill" c kill
	check "    ends the first" is exited state
	check "    exec does not turn to the second" fails 'is not running' c exec -T web true
	check "    nor does cp" is v1 copied
	check "  restart" c restart
	check "  stop" c stop
	check "  restart" c restart
	check "    the first serves again" eventually 10 is v1 get
	check "    in its container" is "$serving" c ps -q
	check "  down" c down
}

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
beside crash 1 'sleep 1; exit 1'
beside deaf 2 'exec sleep 9999'
lab_end
