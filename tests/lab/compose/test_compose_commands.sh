#!/bin/bash
# Compose's everyday commands on one host: stop, start, restart, run, create, rm, scale, wait.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir -p "$LAB_TMP/p/log" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
x-noting: &noting
  stop_signal: SIGTERM
  image: lab/box
  volumes: ["./log:/log", "data:/data"]
  entrypoint: [sh, -c, 'trap "sleep $$1; echo -$$0 >>/log/order; exit 7" TERM; echo +$$0 | tee -a /log/order; sleep 9999 & wait']
services:
  db:
    <<: *noting
    command: [db, "0"]
    healthcheck: {test: "true", interval: 1s}
  app:
    <<: *noting
    command: [app, "1"]
    depends_on: {db: {condition: service_healthy, restart: true}}
  web: {image: lab/box, hostname: www, ports: ["8080:80"], secrets: [s], volumes: ["data:/data"], stop_grace_period: 0s}
  deaf: {image: lab/box, command: [sleep, "9999"], stop_signal: SIGTERM, stop_grace_period: 1h, profiles: [x]}
  once: {image: lab/box, command: [sh, -c, "echo x >>/runs; exit $$(wc -l </runs)"], profiles: [y]}
  guest: {image: lab/box, network_mode: "service:web", profiles: [z]}
volumes: {data: }
secrets: {s: {file: secret}}
Y
echo old >secret

c() { x 1 timeout $((30 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
r() { c run -q --rm "$@"; }
# order: prints the starts and stops since the last call.
order() { xargs -a log/order && : >log/order; }
ids() { d 1 ps -aq | sort; }
state() { d 1 ps -a --filter "name=$1" --format '{{.State}}' | xargs; }
one_offs() { { sb 1 service ls; sb 1 secret ls; d 1 ps -a; } | sed -n /-run-/p; }
# signalled SIGNAL REGEX WORD...: runs the compose command, and sends it the signal when its output
# matches REGEX.
signalled() {
	: >said
	env --default-signal=INT "$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" \
		-p p "${@:3}" >said 2>&1 &
	local pid=$!
	eventually 20 has "$2" cat said
	kill "-$1" "$pid"
	wait "$pid"
}

check "a swarm of one" sb 1 init
check "up --dry-run" has '^service web: new$' c up --dry-run
check "  creates nothing" is "" sb 1 service ls -q
check "create" c create app
check "  makes the service and its dependency" is "created created" state p_
check "start" has '^ Container p-app-1 Started$' c start app
check "  in their order" is "+db +app" order
check "up" has '^ Container p-db-1 Running$' c up -d
before=$(ids)
check "up --no-start leaves them running" eval 'c up --no-start && is "running running running" state p_'
check "restart, without the files" has 'p-db-1 Healthy' c -p p restart db
check "  takes the dependent along" is "-db +db -app +app" order
check "stop" c stop
check "  in reverse order" is "-app -db" order
check "up" c up -d
check "  starts in order" is "+db +app" order
check "  the same containers" is "$before" ids

check "run has the command's status" exits 3 r web sh -c 'exit 3'
check "  keeps the streams apart" is out eval 'c run --rm web sh -c "echo out; echo err >&2" 2>/dev/null'
head -c 20000000 /dev/urandom >large
check "  pipes 20 MB both ways" eval 'r web cat <large | cmp - large'
check "  with options" is '$a {{b}} /log 7 order' r -e 'V=$a {{b}}' -v ./log:/log -w /log -u 7 --entrypoint 'sh -c' \
	web 'echo $V $PWD $(id -u) *'
check "  with the service's volume" eval 'r web touch /data/ran && c exec -T web test -e /data/ran'
check "  in another's network" r guest wget -qO- http://127.0.0.1/cgi-bin/who
check "  in a terminal" has '33 77' x 1 script -qec \
	"stty rows 33 cols 77; '$SWARMBOX' compose run --rm web sh -c 'until stty size | grep 33; do sleep 0.1; done'" /dev/null
check "  says why it cannot start" fails 'cannot start.*nosuch' r web nosuch
echo new >secret
check "  has a changed secret" is new r web cat /run/secrets/s
echo old >secret
check "  passes a signal on" exits 9 signalled INT ready run --rm web sh -c 'trap "exit 9" INT; echo ready; sleep 999 & wait'
check "  loses its client" exits 137 signalled KILL ready run --rm web sh -c 'echo ready; sleep 999'
check "  detaches" has '^[0-9a-f]{64}$' r -d web true
check "  and nothing is left" eventually 10 is "" one_offs
check "  nor has a service changed" is "$before" ids
check "a second web server, with a port of its own" c run -d -p 8081:80 web sh -c 'echo one-off >/tmp/index.html; httpd -f -h /tmp'
check "  answers there" eventually 10 is one-off x 1 curl -sf -m 2 http://127.0.0.1:8081/
check "  but not for the service" c exec -T db sh -ec \
	'for i in 1 2 3 4 5 6 7 8; do for name in web www tasks.web; do wget -qO- $name/cgi-bin/who; done; done'

check "wait has a service's status" exits 1 eval 'c up -d once; c wait once'
check "up starts the same container again" exits 2 c up --exit-code-from once once
check "Ctrl-C of up" exits 130 signalled INT Attaching up web guest -t 0
check "  stops and keeps what it names" is exited state p_web
check "  and no other" is running state p_db
check "rm asks" eval 'echo n | c rm web guest && is exited state p_web'
check "  and removes what is stopped" eval 'echo y | c --profile z rm && is "" state p_web && is running state p_db'
check "scale" eval 'c scale web=2 && is "running running" state p_web'
check "  down" eval 'c scale web=1 && eventually 5 is running state p_web'
away() { (cd / && c -p p "$@"); }
check "without the checkout, scale" eval 'away scale web=2 && is "running running" state p_web'
check "  and back" eval 'away scale web=1 && eventually 5 is running state p_web'
check "  run has the secret" is old away run -q --rm web cat /run/secrets/s
check "  the volume and the network" is here eval \
	'away exec -T db sh -c "echo here >/data/mark" && away run -q --rm web sh -ec "nslookup -type=a db. >/dev/null; cat /data/mark"'
check "  and the folder" eval 'away run -q --rm --entrypoint "touch /log/away" db && test -e log/away'
check "  config is a compose file" has '^web$' eval \
	'away config >"$LAB_TMP/deployed.yaml" && c -f "$LAB_TMP/deployed.yaml" config --services'
check "  top" has httpd away top web
check "  stats" has p-web-1 away stats --no-stream web
check "  images" has lab/box away images web
check "  cp" is here eval 'away cp web:/data/mark "$LAB_TMP/mark" 2>/dev/null && cat "$LAB_TMP/mark"'
check "--timeout shortens an update" eval 'c up -d deaf && c up -d --force-recreate -t 0 deaf'
check "  a restart" c restart -t 0 deaf
check "  and down" c down -t 0 deaf
check "down" c --profile y down -v --remove-orphans
check "  stops the dependency last" is "-app -db" order
check "  and leaves nothing" is "" ids
check "create needs no free node" eval 'sb 1 node update --availability drain h1 && c create web'
cd / || exit 1
lab_end
