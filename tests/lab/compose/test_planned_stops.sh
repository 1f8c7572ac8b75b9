#!/bin/bash
# Every planned stop first takes its task out of the routes, and lets the open requests finish: one
# through each node. A restart of two replicas keeps one of them serving. After a restart or a move, a
# container is healthy before its engine's first check.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2
cd "$LAB_TMP" || exit

# The page answers a second after its task has left the service's name. The stop signal is SIGKILL.
cat >slow <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\n\nbegun\n'
own=$(hostname -i | tr ' ' '\n')
while nslookup -type=a "tasks.$SERVICE" | grep -qwF "$own"; do sleep 0.2; done
sleep 1
echo finished
END
chmod +x slow
cat >compose.yaml <<'END'
name: shop
services:
  web:
    image: lab/box
    environment: {SERVICE: shop_web, RELEASE: "${RELEASE_NAME:-one}"}
    volumes: ["data:/data", "./slow:/www/cgi-bin/slow:ro"]
    labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 80}
volumes: {data: {}}
END
cat >pair.yaml <<'END'
services:
  web:
    image: lab/box
    command: [sh, -c, "sleep 1; exec httpd -f -h /www"]
    environment: {SERVICE: pair_web}
    volumes: ["./slow:/www/cgi-bin/slow:ro"]
    deploy: {replicas: 2}
    labels: {swarmbox.http.host: pair.test, swarmbox.http.port: 80}
END
echo 'services: {other: {image: lab/box}}' >other.yaml
cat >seldom.yaml <<'END'
services:
  db:
    image: lab/box
    command: [sh, -c, "sleep 1; exec httpd -f -h /www"]
    volumes: ["data:/data"]
    healthcheck: {test: "wget -qO- 127.0.0.1/cgi-bin/who", interval: 45s}
  web: {image: lab/box, depends_on: {db: {condition: service_healthy}}}
volumes: {data: {}}
END

c() { sb 1 compose "$@"; }
get() { x 0 curl -fsSN -m $((30 + PATIENCE_S)) -H "Host: $site" "$("$LAB" ip "$1")/cgi-bin/$2"; }
last_exit() {
	x 1 curl -fsS --unix-socket /run/swarmbox/docker.sock "x/tasks/$(sb 1 service ps -q shop_web)" |
		python3 -c 'import json, sys; print(json.load(sys.stdin)["Status"]["SwarmboxRun"].get("ExitCode", 0))'
}

# drains CMD...: the requests that are open when the command begins all finish.
drains() {
	local host visitors=()
	for host in 1 2; do
		eventually 10 get "$host" who || return
		get "$host" slow >"answer$host" 2>&1 &
		visitors+=($!)
		eventually 5 has begun cat "answer$host" || return
	done
	"$@" || return
	wait "${visitors[@]}"
	is 'begun finished begun finished' eval 'cat answer1 answer2 | xargs'
}

# Prints the largest number of the pair's containers that were down at once, by the engines' events.
most_down() {
	for host in 1 2; do
		d "$host" events --since "$1" --until 0s --filter label=com.docker.compose.project=pair \
			--filter event=die --filter event=start --format '{{.TimeNano}} {{.Action}}'
	done | sort -n | awk '{ down += $2 == "die" ? 1 : -1; if (down > most) most = down } END { print most + 0 }'
}

# is_healthy_early I: succeeds if the swarm shows the service as healthy before host I's engine has
# checked it.
is_healthy_early() {
	has '\(healthy\)' c -p seldom ps db && is starting d "$1" inspect -f '{{.State.Health.Status}}' "$(c -p seldom ps -q db)"
}

check "a swarm of two" eval 'sb 1 init --advertise-addr $(address 1) && join 2 --token $(token 1 worker) $(address 1)'
c -p seldom -f seldom.yaml up --wait --home h1 &>seldom.said </dev/null &
first_up=$!
site=shop.test
check "a project with one replica and a volume" c up --wait --home h1 || lab_end
check "compose restart drains" drains c restart
check "  and its signal is stored as no exit status" is 0 last_exit
check "service restart drains" drains sb 1 service restart shop_web
check "compose stop drains" drains eval 'c stop && c start'
check "a release drains" drains eval 'RELEASE_NAME=two c up --wait'
check "a rollback drains" drains c rollback
check "a move drains" drains c move h2
check "an export" eval 'sb 1 volume export -q shop_data >data.tar'
check "an import drains" drains sb 1 volume import -q shop_data data.tar
check "scaling to 0 drains" drains eval 'sb 1 service scale -q shop_web=0 && sb 1 service scale -q shop_web=1'
check "compose down drains" drains c down

check "the project again" c up --wait --yes
check "  --remove-orphans drains" drains c -p shop -f other.yaml up -d --remove-orphans
check "  the end of that project" c down -v --yes --remove-orphans
site=pair.test
check "a stack" sb 1 stack deploy --detach=false -c pair.yaml pair
check "  stack rm drains" drains sb 1 stack rm pair
check "  and removes its network" eventually 20 not has pair_default sb 1 network ls
check "the stack again" sb 1 stack deploy --detach=false -c pair.yaml pair
check "  service rm drains" drains sb 1 service rm pair_web
check "  the end of that stack" sb 1 stack rm pair
check "  leaves no network" eventually 20 not has pair_default sb 1 network ls

check "a first start succeeds" wait "$first_up"
check "  only after the engine's health check" is healthy d 1 inspect -f '{{.State.Health.Status}}' "$(c -p seldom ps -q db)"
check "a restart does not wait for that" eval 'c -p seldom restart && is_healthy_early 1'
check "nor does a move" eval 'c -p seldom move h2 && is_healthy_early 2'
check "  the end of that project" c -p seldom down -v --yes

site=pair.test
check "a project with two replicas" c -p pair -f pair.yaml up --wait || lab_end
since=$EPOCHREALTIME
check "its restart" c -p pair restart
check "  takes one replica down at a time" is 1 most_down "$since"
check "  and drains each" drains c -p pair restart
check "both replicas run on one node" sb 1 node update --availability drain --wait h2
check "the drain of that node drains" drains sb 1 node update --availability drain h1
lab_end
