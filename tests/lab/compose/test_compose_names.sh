#!/bin/bash
# Names, traffic and reports of containers that restart in place, on two hosts.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
inside() { c exec -T "$@"; }
who() { inside client wget -qO- "http://$1/cgi-bin/who" | cut -d' ' -f1; }
port() { x 0 curl -sSf -m 10 "http://$("$LAB" ip "${2:-1}"):$1/cgi-bin/who"; }
answerers() { for _ in {1..12}; do port "$1" || echo none; done | cut -d' ' -f1 | sort -u | xargs; }
resolved() { inside client nslookup -type=a "$1." | sed -n '/^Name/,$s/^Address: //p'; }
column() { c ps -a --format "$1" "$2"; }

cd "$LAB_TMP" && cat >compose.yaml <<'Y'
name: p
x-box: &box {image: lab/box, restart: always, deploy: {placement: {constraints: [node.hostname==h1]}}}
x-check: &check {interval: 1s, timeout: 10m, retries: 2}
# httpd takes no name, so wget resolves it.
x-listen: &listen |
  for at; do httpd -h /www -p "$$(wget "$$at" 2>&1 | sed -n 's/^Connecting.*(\(.*\))/\1/p')"; done
  exec sleep 9999
services:
  named:
    <<: *box
    hostname: called
    command: [sh, -ec, *listen, "-", "called:80"]
    ports: ["8084:80"]
  client: *box
  own:
    <<: *box
    container_name: front
    command: [sh, -ec, *listen, "-", "own:80", "front:81"]
    healthcheck: {<<: *check, test: "wget -qO- http://own/cgi-bin/who http://slow/cgi-bin/who"}
    deploy: {placement: {constraints: ["node.hostname==${HOST:-h1}"]}}
    ports: [{published: 8083, target: 80, mode: host}]
  slow:
    <<: *box
    hostname: slow
    healthcheck: {test: "true", interval: 24h}
    ports: ["8081:80"]
  web:
    <<: *box
    environment: [VERSION]
    command: sh -c 'sleep 3; exec httpd -f -h /www'
    healthcheck: {<<: *check, test: "until pidof httpd >/dev/null; do sleep 1; done; ! cat /sick"}
    deploy: {update_config: {order: start-first}, placement: {constraints: [node.hostname==h1]}}
    ports: ["8082:80"]
  crash:
    <<: *box
    command: sh -c 'echo >>/runs; echo run $$(wc -l </runs); until test -e /end; do sleep 1; done; exit 3'
Y
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
check "up" c up -d || lab_end

check "before its first check, a service answers at its name" eventually 5 is slow who slow
check "  and at its port" eventually 5 port 8081 2
check "  and its name has one address" is 1 eval 'resolved slow | wc -l'
check "a service listens at its own names, and reaches itself" eventually 10 is "healthy 0" column '{{.Health}} {{.Restarts}}' own
host_name=$(inside own hostname) own_address=$(resolved own)
for name in own front:81 "$host_name"; do check "  others reach $name" is "${host_name:?}" who "$name"; done
check "  and its port in host mode" port 8083
check "one with a published port listens at its host name" eventually 5 is called who called
export HOST=h2
check "it moves" c up -d own
check "  to the other host" eventually 10 is "h2 healthy" column '{{.Node}} {{.Health}}' own
check "  with its host name and its name's address" eventually 5 is "$host_name" who "${own_address:?}"

asks_until_stopped() { until [ -e stop ]; do port 8082 2 || return; done; }
check "web is healthy" c up --wait web
check "  and answers" eventually 5 port 8082 2
asks_until_stopped >/dev/null &
asker=$!
export VERSION=2
check "start-first" c up --wait web
touch stop
check "  loses no request" wait $asker

check "two replicas" c up --wait --scale web=2 web
check "  the second has Compose's name" eventually 5 is "$(inside --index 2 web hostname)" who p-web-2
check "  with one address" is 1 eval 'resolved p-web-2 | wc -l'
check "  and the first one's name leads to it alone" eventually 5 is "$(resolved "$(inside --index 1 web hostname)")" \
	resolved p-web-1
check "one gets sick" inside --index 1 web sh -c 'echo disk on fire >/sick'
check "  health names it" eventually 10 has 'warning.*p_web.1 on h1 is unhealthy: disk on fire' sb 1 health
check "  and so does ps" has 'Unhealthy .*disk on fire' sb 1 service ps p_web
check "  the other gets the traffic" eventually 5 is "$(inside --index 2 web hostname)" answerers 8082
check "both are sick" inside --index 2 web touch /sick
check "  and both serve" eventually 10 has '^[0-9a-f]+ [0-9a-f]+$' answerers 8082
check "a stopped service" c stop web
check "  refuses connections" eventually 5 exits 7 port 8082
check "  and is no fault" eventually 5 not has p_web sb 1 health

"$LAB" x 1 "$SWARMBOX" compose logs -f --no-log-prefix crash >followed 2>&1 &
"$LAB" x 1 "$SWARMBOX" events >changes 2>&1 &
disown -a # they end with their host
check "a log is followed" eventually 5 is "run 1" cat followed
check "a program keeps ending" inside -d crash touch /end
check "  health names it" eventually 30 has 'p_crash.1 on h1 keeps failing: .* last exit status 3' sb 1 health
check "  the log goes on" eventually 30 is "$(printf 'run %s\n' 1 2 3 4)" head -4 followed
check "  compose ps" eventually 30 has '"ExitCode":3,.*"Restarts":[1-9].*"State":"restarting"' c ps --format json crash
check "  stack ps" has 'p_crash.1 .* [1-9][0-9]* +3$' sb 1 stack ps p
check "  events" has 'p_crash.1.* restarts=.* exitcode=3' cat changes
ask_api() { x 1 curl -sS -H 'X-Swarmbox-Level: 8' --unix-socket /run/swarmbox/docker.sock "http://swarm/$1"; }
check "  metrics" has '^swarm_task_restarts_total.*p_crash.* [1-9][0-9]*$' ask_api metrics
check "  with the status" has '^swarm_service_last_exit_code.*p_crash.* 3$' ask_api metrics
check "  the page" has '"restarts":[1-9][0-9]*,"exit":3' ask_api 'swarm/view?tasks=1'

"$LAB" crash 2
check "a dead host's task is not up" eventually 15 has '^(created Waiting|dead Dead): ' column '{{.State}} {{.Status}}' own
lab_end
