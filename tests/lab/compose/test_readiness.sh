#!/bin/bash
# A release succeeds only if its route serves, and a slow one may take its time. The cases run side by
# side, each as a project with the host NAME.test.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
lab_begin 1
IP=$("$LAB" ip 1)
FIRST='deploy: {update_config: {order: start-first}}'
CHECK='healthcheck: {test: "wget -qO- 127.0.0.1", interval: 3s, retries: 2}'

# write NAME VERSION ADDRESS PRELUDE LINE...: a server that runs the prelude, and then listens.
write() {
	cat <<-END
		services:
		  web:
		    image: lab/box
		    command: [sh, -c, '$4; echo $2 >/www/index.html; exec httpd -f -p $3 -h /www']
		    labels: {swarmbox.http.host: $1.test, swarmbox.http.port: ${PORT:-80}}
	END
	printf '    %s\n' "${@:5}"
} >"$LAB_TMP/$1.yaml"
c() { sb 1 compose -p "$1" -f "$LAB_TMP/$1.yaml" "${@:2}"; }
get() { x 0 curl -fsS -m 60 -H "Host: $1.test" "$IP/${2:-}"; }
containers() { d 1 ps -q --filter "label=com.docker.compose.project=$1"; }

# release NAME ARG...: runs `up` in the background while a visitor sends requests. `ended NAME`
# returns its status.
declare -A releases
release() {
	(
		c "$1" up "${@:2}" >"$LAB_TMP/$1.said" 2>&1 &
		while kill -0 $! 2>/dev/null; do
			x 0 curl -fsS -m 60 --rate 5/s -H "Host: $1.test" "$IP/?[1-10]"
		done >"$LAB_TMP/$1.visits" 2>&1
		wait $!
	) </dev/null &
	releases[$1]=$!
}
ended() { wait "${releases[$1]}" || { cat "$LAB_TMP/$1.said"; return 1; }; }
said() { has "$2" cat "$LAB_TMP/$1.said"; }
answers() { sort -u "$LAB_TMP/$1.visits" | xargs; }

SLOW_PAGE='printf "#!/bin/sh\ntouch /tmp/asked; sleep 40; echo; echo done" >/www/cgi-bin/slow; chmod +x /www/cgi-bin/slow'
write slow v1 80 : "$FIRST"
write local v1 80 : "$FIRST" "$CHECK"
write six v1 80 : "$FIRST"
write moved v1 80 : "$FIRST"
write wrong v1 80 : "$FIRST" "$CHECK"
write named v1 '$$(hostname -i):80' :
write long v1 80 "$SLOW_PAGE" "$FIRST" 'stop_grace_period: 5m'
check "a swarm of one" sb 1 init
for name in slow local six moved wrong named long; do
	check "$name runs" c $name up --wait
	check "  and serves" eventually 5 is v1 get $name
done

serving=$(c slow ps -q)
write slow v2 80 'sleep 90' "$FIRST"
release slow --wait --rollback-on-failure
kept=$(containers local)
write local v2 127.0.0.1:80 : "$FIRST" "$CHECK"
release local --wait --rollback-on-failure
write six v2 80 : "$FIRST" 'healthcheck: {test: "true", interval: 3s}' 'sysctls: [net.ipv6.bindv6only=1]'
release six --wait --rollback-on-failure
PORT=3000 write moved v2 3000 'sleep 5' "$FIRST"
release moved --wait
PORT=81 write wrong v1 80 : "$FIRST" "$CHECK"
release wrong --wait --rollback-on-failure
check "a successor starts" eventually 30 said slow 'waiting: port 80'
check "  while ps lists the container that serves" is "$serving" c slow ps -q

get long cgi-bin/slow >"$LAB_TMP/long.page" 2>&1 &
request=$!
check "a long request is under way" eventually 5 c long exec -T web test -e /tmp/asked
write long v2 80 : "$FIRST" 'stop_grace_period: 5m'
release long --wait

echo 'services: {a: &a {image: lab/box, mem_reservation: '"$(($(d 1 info -f '{{.MemTotal}}') * 2 / 3))"'}, b: *a}' >"$LAB_TMP/big.yaml"
check "Compose does not sum reservations" x 1 "$COMPOSE" -p big -f "$LAB_TMP/big.yaml" create
check "  a takeover refuses" fails 'b would not start: .* than h1 has' c big up -d
check "  and Compose can go on" x 1 "$COMPOSE" -p big -f "$LAB_TMP/big.yaml" start
check "  with both containers" is 2 running 1 --filter label=com.docker.compose.project=big

check "a release at 127.0.0.1 fails" exits 1 ended local
check "  and says where it listens" said local 'swarmbox: .*port 80 of its route refuses .* listens at 127.0.0.1:80'
check "  no request has failed" is v1 answers local
check "  the old container has stayed" eventually 10 is "$kept" containers local
check "  ls counts only that one" has '^local +running\(1\)' sb 1 compose ls --all
check "  it pauses" c local pause
check "  as ps shows" is paused c local ps --format '{{.State}}'
check "  and goes on" c local unpause
check "  it stops" c local stop -t 0
check "  and ps --all still means it" has "^$kept" c local ps -aq
check "  starts again" c local start --wait
check "  and restarts" c local restart -t 0
check "  as the same container" is "$kept" containers local
check "a release that takes only IPv6 fails" exits 1 ended six
check "  and says so" said six 'swarmbox: .*listens at \[::\]:80 without IPv4'
check "  no request has failed" is v1 answers six
check "a wrong port fails" exits 1 ended wrong
check "  and names the right one" said wrong 'swarmbox: .*port 81 of its route refuses .* listens at .*:80 '
check "  no request has failed" is v1 answers wrong
check "a release may move to another port" ended moved
check "  without a failed request" is "v1 v2" answers moved

check "the release beside the long request succeeds" ended long
wait $request
check "  and so does the request" is "done" cat "$LAB_TMP/long.page"
check "  then the old container stops" eventually 10 is 1 running 1 --filter label=com.docker.compose.project=long

check "a server that needs 90 s is released" ended slow
check "  up has said what it awaits" said slow 'waiting: port 80 of its route .* no TCP port'
check "  no request has failed" is "v1 v2" answers slow
lab_end
