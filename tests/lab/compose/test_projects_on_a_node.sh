#!/bin/bash
# What a node knows of projects: its socket has Compose's names for its own containers, `health` names a
# project that Docker's Compose starts a second time, and a project's networks are closed on unrelated
# workers. Host 1 is the manager, host 2 has the project, and host 3 is such a worker.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
theirs=
pinned_find theirs docker-compose
lab_begin 3

mkdir -p "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'Y'
x-box: &box
  image: lab/box
  restart: always
  stop_grace_period: 1s
  deploy: {placement: {constraints: ["node.hostname==${HOME_HOST:-h2}"]}}
services:
  db:
    <<: *box
    container_name: shop-db
    command: [sh, -c, 'echo ready; exec sleep 9999']
    environment: {V: "${V:-1}"}
    networks: [default, back]
  web: {<<: *box, scale: 2}
  cron:
    <<: *box
    volumes: [/var/run/docker.sock:/var/run/docker.sock, /usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro]
networks: {back: {internal: true}}
Y
c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
compose_on() { x "$1" env DOCKER_HOST=unix:///run/docker.sock "$theirs" "${@:2}"; }
health() { sb 1 health || true; }
names() { "$@" --format '{{.Names}}' | sort | xargs; }
id_of() { d "$1" ps -q --no-trunc -f "label=com.docker.compose.service=$2"; }
# asked_by_cron DOCKER... PATH: sends a request to Docker's socket from inside the container cron.
asked_by_cron() { "${@:1:$#-1}" exec shop-cron-1 /usr/bin/curl -s --unix-socket /var/run/docker.sock "http://x${!#}"; }
restarts_in_events() {
	local since
	since=$(date +%s.%N)
	"$@" restart shop-db shop-web-2 >/dev/null &&
		"$@" events --since "$since" --until "$(date +%s.%N)" -f container=shop-db -f event=restart \
			--format '{{.Actor.Attributes.name}}'
}
copies_both_ways() { rm -f back && "$@" cp compose.yaml shop-db:/f && "$@" cp shop-db:/f back && cmp compose.yaml back; }
visits_local_network() {
	"$@" network create local && "$@" network connect local shop-db &&
		has '"Name": "shop-db"' "$@" network inspect local &&
		"$@" network disconnect local shop-db && "$@" network rm local
}
all="shop-cron-1 shop-db shop-web-1 shop-web-2"

# knows_names TITLE HOST DOCKER...: the same expectations hold for Docker's Compose and for ours.
knows_names() {
	local title=$1 host=$2
	shift 2
	check "$title: exec" eventually 10 is ok "$@" exec shop-web-2 echo ok
	check "  inspect" is "$(id_of "$host" db) /shop-db" "$@" inspect -f '{{.Id}} {{.Name}}' shop-db
	check "  inspect by id" is /shop-db "$@" inspect -f '{{.Name}}' "$(id_of "$host" db)"
	check "  logs" has ready "$@" logs shop-db
	check "  cp" copies_both_ways "$@"
	check "  ps" is "$all" names "$@" ps
	check "  ps by name" is shop-db names "$@" ps -f 'name=^/?shop-db$'
	check "  ps by name and network" is "shop-web-1 shop-web-2" names "$@" ps -f 'name=p-web-[12]' -f network=shop_default
	check "  ps by label" is "$all" names "$@" ps -a -f label=com.docker.compose.project=shop
	check "  a network's containers" has '"Name": "shop-db"' "$@" network inspect shop_back
	check "  a task's own socket" has '"Name":"/shop-db"' asked_by_cron "$@" /containers/shop-db/json
	check "  another container's namespace" has 'sleep 9999' "$@" run --rm --pid container:shop-db lab/box ps
	check "  update" "$@" update --cpu-shares 512 shop-db
	check "  commit" has '^sha256:' "$@" commit shop-web-1
	check "  network connect and disconnect" visits_local_network "$@"
	check "  ps before a container" "$@" ps -f before=shop-db
	check "  a wrong name" fails '[Nn]o such container' "$@" exec shop-web-3 true
	check "  restart and events" is shop-db restarts_in_events "$@"
	check "  exec after that" eventually 10 "$@" exec shop-db true
}

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "  with a worker" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "Docker's Compose runs the project on host 3" compose_on 3 up -d
knows_names "under Compose" 3 d 3
check "  which is no concern of the swarm" has 'All is well' health

check "the swarm runs it on host 2" c up --wait || lab_end
second_on() { has "^warning +node h$1: Docker's Compose runs $all beside .* shop.*'docker rm -f $all'" health; }
check "health names the worker without tasks" eventually 10 second_on 3
check "  also after a restart of the leader" eval 'sb_kill 1 TERM && start 1 && eventually 30 second_on 3'
check "  until the containers stop" eval 'compose_on 3 stop && eventually 10 has "All is well" health'
check "Docker's Compose starts it on the manager" compose_on 1 up -d
check "  which health names" eventually 10 second_on 1
check "  until its advice is followed" eval 'd 1 rm -f $all && eventually 10 has "All is well" health'
check "another project of Docker's Compose" compose_on 1 -p blog up -d web
check "  is no problem" always 2 has 'All is well' health
compose_on 1 -p blog down >/dev/null 2>&1
compose_on 1 down >/dev/null 2>&1
compose_on 3 down >/dev/null 2>&1

knows_names "on a worker" 2 api 2
V=2 check "a release" c up --wait
check "  passes the name on" is 2 api 2 exec shop-db sh -c 'echo $V'
check "  and a list has the slot once" is shop-db names api 2 ps -a -f label=com.docker.compose.service=db
check "another worker knows no name" fails '[Nn]o such container' api 3 exec shop-db true
check "  and lists nothing" is "" api 3 ps -aq -f name=shop

reaches_db() { api "$1" run --rm --network "shop_$2" lab/box sh -c 'for n in $(seq 50); do ping -c 1 db && exit; sleep 0.2; done; false'; }
for network in default back; do
	check "docker run enters $network on the manager" reaches_db 1 $network
	check "  and on the project's host" reaches_db 2 $network
	check "  but not on another worker" has "shop_$network is open only on its project's hosts" reaches_db 3 $network
done
before=$(d 2 ps -q)
echo 'networks: {back: {attachable: true}}' >compose.override.yaml
V=2 check "attachable: true" c up --wait
check "  opens that network" reaches_db 3 back
check "  and no other" has 'open only' reaches_db 3 default
check "  and replaces nothing" is "$before" d 2 ps -q

check "the manager fails" sb_kill 1
knows_names "without a manager" 2 api 2
# Start the daemon with setsid, because --foreground=false would wait for a manager.
check "the worker starts again meanwhile" eval 'sb_kill 2 TERM && x 2 setsid -f "$SWARMBOX" worker >/dev/null 2>&1'
check "  and knows the names" eventually 10 is 2 api 2 exec shop-db sh -c 'echo $V'
check "  also in a list" is "$all" names api 2 ps
check "the manager returns" start 1

check "the project moves to the manager" eval 'eventually 30 sb 1 node ls && HOME_HOST=h1 c up --wait'
check "  its ended container has no name" eventually 10 fails '[Nn]o such container' api 2 restart shop-db
knows_names "on a manager" 1 api 1
cd / || exit 1
lab_end
