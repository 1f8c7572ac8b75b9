#!/bin/bash
# What happens to hosts in their first year, and what `health` then says: a lower MTU, a client in
# 10.0.0.0/24, kills for memory, a new host name, a partly hung engine, a slow `leave`, Docker's own
# Compose, and power cuts.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 3
one=$("$LAB" ip 1)

health() { sb 1 health || true; }
well() { has '^All is well' sb 1 health; }
create() { sb 1 service create -q --stop-signal KILL --name "$@"; }
compose() { sb 1 compose -f "$LAB_TMP/shop/compose.yaml" "$@"; }
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2"; }
fetch() { x 0 curl -sf -m 5 "${@:2}" "http://$one:8080/$1" | wc -c; }
drain_once() {
	sb 1 node update --availability drain "h$1" && eventually 20 is 0 running "$1" &&
		sb 1 node update --availability active "h$1"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a port for a task on the worker" create web -p 8080:80 --constraint node.hostname==h2 lab/box \
	sh -c 'mkdir /w; head -c 1000000 /dev/zero >/w/big; exec httpd -f -h /w'

x 0 ip addr add 10.0.0.50/32 dev br0
x 1 ip route replace default via "${one%.*}.1"
check "a client in 10.0.0.0/24 reaches it" eventually 10 is 1000000 fetch big --interface 10.0.0.50

# ---- the MTU ----

for i in 1 2; do
	x "$i" ip link set eth0 mtu 1300
	ip -n "$LAB_NAME" link set "v$i" mtu 1300
done
check "a lower MTU is named" eventually 15 \
	has '^warning +node h2: the MTU of network ingress .*it is 1370, and 1170 fits' health
check "  by the doctor, too" has 'h2: the MTU of network ingress' eval 'sb 1 network doctor; [ $? = 2 ]'
check "  a node without tasks follows by itself" eventually 15 has '"1170"' d 1 network inspect 0-ingress
check "  the remedy" drain_once 2
check "  lets large answers pass" eventually 20 is 1000000 fetch big
check "  and ends the warning" eventually 30 well

# ---- memory ----

check "a service with a memory limit" create hungry --limit-memory 16m --memory-swap 16m \
	--constraint node.hostname==h2 lab/box
hungry=$(task 2 hungry)
check "  loses a child" exits 137 d 2 exec "$hungry" dd if=/dev/zero of=/dev/null bs=64M count=1
check "  which health names" eventually 10 has '^warning +node h2: .* service hungry for lack of memory' health
check "  while the container runs on" is "$hungry" task 2 hungry
check "  until it has another limit" eval 'sb 1 service update -q --limit-memory 128m --memory-swap 128m hungry && eventually 15 well'
check "the services are removed" sb 1 service rm hungry web

# ---- the host's name ----

x 2 hostname h2.example.org
check "a renamed host is named" eventually 10 has '^warning +node h2: .* from h2 to h2.example.org' health
x 2 hostname h2
check "  until it has its name again" eventually 10 well

# ---- an engine that carries out no change, and a slow `leave` ----

x 3 setsid -f python3 -c 'import asyncio, os, re
async def copy(source, sink):
    while data := await source.read(65536):
        if not (os.path.exists("/run/deaf") and re.match(rb"(POST|DELETE) \S*/containers/", data)):
            sink.write(data)
    sink.close()
async def relay(reader, writer):
    answers, engine = await asyncio.open_unix_connection("/run/docker.sock")
    await asyncio.gather(copy(reader, engine), copy(answers, writer))
async def serve():
    await (await asyncio.start_unix_server(relay, "/run/relay.sock")).serve_forever()
asyncio.run(serve())' >"$LAB_TMP/relay.log" 2>&1
check "a relay before an engine" eventually 5 x 3 test -S /run/relay.sock
check "  of a worker" join 3 --engine unix:///run/relay.sock --token "$(token 1 worker)" "$(address 1)"
check "  with a task" create stuck --stop-grace-period 1s --constraint node.hostname==h3 lab/box
x 3 touch /run/deaf
check "  whose service is removed" sb 1 service rm stuck
check "  health names the container" eventually 20 has '^warning +node h3: the container stuck.1.* does not stop' health
x 3 rm /run/deaf
check "  until it has stopped" eventually 60 well

check "the other nodes are paused" eval 'sb 1 node update --availability pause h1 && sb 1 node update --availability pause h2'
check "a quick task" create quick lab/box
check "and a slow one" sb 1 service create -q --name slow --stop-signal TERM --stop-grace-period 50s lab/box sleep 9999
check "a node is active" sb 1 node update --availability active h2
sb 3 leave >"$LAB_TMP/leave.log" 2>&1 &
leaving=$!
check "while their node leaves, the quick task moves" eventually 10 has . task 2 quick
check "  and health says why" has '^warning +node h3 is not ready: its host leaves the swarm' health
check "  the slow one runs on" d 3 kill "$(task 3 slow)"
check "  then the node has left" wait $leaving
check "  as the managers know" eventually 10 has 'h3 is down: it has left the swarm' health
check "they forget it" eval 'sb 1 node rm h3 && sb 1 service rm quick slow && sb 1 node update --availability active h1'

# ---- Docker's own Compose ----

mkdir "$LAB_TMP/shop"
cat >"$LAB_TMP/shop/compose.yaml" <<'Y'
x-box: &box {image: lab/box, stop_grace_period: 0s, deploy: {placement: {constraints: [node.hostname==h1]}}}
services:
  db:
    <<: *box
    restart: always
    volumes: ["data:/data"]
    command: [sh, -c, 'echo row >>/data/rows; sleep 6; exec httpd -f -h /data']
    healthcheck: {test: "wget -q -O /dev/null 127.0.0.1/rows", interval: 1s, retries: 60}
  app:
    <<: *box
    restart: on-failure:3
    command: [sh, -c, 'wget -q -O /dev/null db/rows && exec sleep 9999']
    depends_on: {db: {condition: service_healthy}}
volumes: {data: }
Y
doctor() { sb 1 doctor; [ $? != 1 ]; }
check "without a project, the doctor has no advice" not has advice doctor
check "a project" compose up -d --wait
check "the doctor advises Docker's socket" has "^advice: .*docker-socket on" doctor
check "Docker's Compose runs the same file" x 1 "$theirs" -f "$LAB_TMP/shop/compose.yaml" up -d
check "  which is critical" eventually 10 has "^critical +node h1: Docker's Compose has stopped a task of service shop_db" health
check "  the remedy" eval 'x 1 "$theirs" -p shop down && compose up -d --wait'
check "  ends that" eventually 15 well
check "  with the same data" is 3 d 1 exec "$(task 1 shop_db)" grep -c row /data/rows
check "after docker-socket on" sb 1 docker-socket on
check "  the advice is gone" not has advice doctor
check "  and off" sb 1 docker-socket off

# ---- two managers lose power, and one returns ----

# Starts the daemon by hand, because the helper `start` would wait for a leader.
power_cut() {
	"$LAB" crash 1 && "$LAB" crash 2 && "$LAB" boot 1 && x 1 setsid -f "$SWARMBOX" manager >"$LAB_TMP/log" 2>&1
}
check "a second manager" eval 'sb 1 node promote h2 && eventually 20 has "two managers" health'
check "  that keeps no assignments" sb 1 node update --autonomous=false h1
check "  on its disk" eventually 10 not x 1 test -s /var/lib/swarmbox/assignments
check "one of both returns" power_cut
check "  and names its stopped services" eventually 20 \
	has "^critical +service shop_db is stopped on h1.*--autonomous h1" health
check "the other returns" eval '"$LAB" boot 2 && start 2 && eventually 40 is 2 running 1'
check "a manager's default" sb 1 node update --label-rm swarmbox.autonomous h1
check "  stores them" eventually 10 x 1 test -s /var/lib/swarmbox/assignments
check "one of both returns again" power_cut
check "  and starts the database" eventually 40 has healthy d 1 ps --filter health=healthy
check "  and only then what needs it" eventually 10 is 2 running 1
check "  which stays up" always 3 is 2 running 1
check "  so no service is named" eventually 10 not has "is stopped" health
lab_end
