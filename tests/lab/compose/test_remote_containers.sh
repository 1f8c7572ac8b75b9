#!/bin/bash
# Docker's CLI, Docker's Compose and ours reach a project's containers on other nodes.
# Host 1 leads, host 2 follows, and host 3 is a worker. REACH_MB: the size of the large file.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 3

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
x-box: &box {image: lab/box, stop_grace_period: 0s}
services:
  db:
    <<: *box
    container_name: shop_db
    command: [sh, -c, 'trap "echo reloads" HUP; echo ready; while :; do sleep 9999 & wait; done']
    deploy: {placement: {constraints: [node.hostname==h3]}}
  web:
    <<: *box
    ports: ["8080:80"]
    deploy: {replicas: 2, placement: {constraints: [node.hostname==h2]}}
Y
socket=unix:///proc/$("$LAB" pid 2)/root/run/swarmbox/docker.sock
c() { timeout $((300 + PATIENCE_S)) "$SWARMBOX" compose -H "$socket" "$@"; }
e() { c exec -T "$@" </dev/null; }
listed() { api "$1" ps -a --filter label=com.docker.compose.project=p --format '{{.Names}}:{{.State}}' | sort | xargs; }
label() { api 1 inspect -f "{{index .Config.Labels \"com.docker.compose.$2\"}}" "$1"; }
peak_kb() { x "$1" awk '/VmHWM/ { print $2 }' "/proc/$(daemon "$1")/status"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a follower" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a worker" join 3 --token "$(token 1 worker)" "$(address 1)"
check "up" c up --wait || lab_end
db=$(c ps -q db)
head -c 3000000 /dev/urandom >random
for i in 1 2; do
	for word in shop_db "$db" "${db:0:12}"; do
		check "host $i: docker inspect $word" is "$db" api $i inspect -f '{{.Id}}' "$word"
	done
	check "  exec has the command's status" exits 7 api $i exec p-web-2 sh -c 'exit 7'
	check "  and passes bytes both ways" eval 'api $i exec -i shop_db cat <random | cmp - random'
	check "  and succeeds if the command leaves its input unread" is y eval 'api $i exec -i shop_db head -n 1 < <(yes)'
	check "  logs" is ready api $i logs shop_db
	check "  top" has 'sleep 9999' api $i top shop_db
	check "  cp" eval 'api $i cp random shop_db:/r$i && api $i cp shop_db:/r$i back$i && cmp random back$i'
	check "  ps by label" is "p-web-1:running p-web-2:running shop_db:running" listed $i
	for word in shop_ '^shop_db$' '^/shop_db$'; do
		check "  ps by the name $word" is "${db:0:12}" api $i ps -qf "name=$word"
	done
	check "  each container once" is "p-web-1 p-web-2" eval 'api $i ps -f name=web --format "{{.Names}}" | sort | xargs'
	check "  by Compose's name" is p-web-2 api $i ps -f 'name=web-2$' --format '{{.Names}}'
	check "  and no other" is "" api $i ps -qf 'name=^shop$'
done
check "a network by its whole name" is p_default api 1 network ls -f 'name=^p_default$' --format '{{.Name}}'
check "a worker reaches nothing" fails 'No such container' api 3 exec "$(c ps -q web | head -1)" true
status_of() { curl -sm 20 -o answer -w '%{http_code}' --unix-socket "${socket#unix://}" "${@:2}" "http://localhost$1"; }
check "a client gets no connection to an engine" is 404 status_of /nodes/h3/engine -X POST
check "  nor an image by its name" is 404 status_of /nodes/h3/images/box/json
check "  nor renames a task's container" is 404 status_of "/containers/$db/rename?name=other" -X POST
answers_to_two() {
	python3 - "${socket#unix://}" <<'P'
import socket, sys
s = socket.socket(socket.AF_UNIX)
s.settimeout(20)
s.connect(sys.argv[1])
s.sendall(b"GET /containers/shop_db/json HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
          b"GET /_ping HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
print(s.makefile("rb").read().count(b"HTTP/1.1 200"))
P
}
check "  nor adds a second request" is 1 answers_to_two
# While its own engine hangs, a node has all these requests open at once. A quota may refuse some.
statuses_of_many() {
	x 2 python3 - /run/swarmbox/docker.sock "$db" "$(x 2 pidof dockerd)" <<'P'
import os, signal, socket, sys, time
clients = [socket.socket(socket.AF_UNIX) for _ in range(600)]
os.kill(int(sys.argv[3]), signal.SIGSTOP)
try:
    for s in clients:
        s.connect(sys.argv[1])
        s.sendall(f"GET /containers/{sys.argv[2]}/json HTTP/1.1\r\nHost: x\r\n\r\n".encode())
    time.sleep(1)
finally:
    os.kill(int(sys.argv[3]), signal.SIGCONT)
print(*sorted({s.recv(12)[9:].decode() for s in clients}))
P
}
check "600 requests at once find the container" has '^200( 429| 503)*$' statuses_of_many
private=$(d 3 create --name private lab/box)
check "  nor reaches another container" is 404 status_of "/containers/$private/json"
check "  or its events" eval 'is 200 status_of "/nodes/h3/events?since=1&until=$(date +%s.%N)" &&
	grep -q "$db" answer && not grep "$private" answer'
check "a local container of that name" d 1 run -d --name shop_db -h local lab/box
check "  comes first" is local api 1 exec shop_db hostname
d 1 rm -f shop_db >/dev/null
for pair in service=web container-number=2 oneoff=False "project.working_dir=$PWD"; do
	check "the label $pair" is "${pair#*=}" label p-web-2 "${pair%%=*}"
done
check "the network's label" has '"com.docker.compose.network": "default"' api 2 network inspect p_default
check "docker run in that network" api 1 run --rm --network p_default lab/box wget -qO- http://web/cgi-bin/who

cat >data.yaml <<'Y'
x-box: &box {image: lab/box, stop_grace_period: 0s}
services:
  far: {<<: *box, volumes: ["far:/far", "held:/held"], deploy: {placement: {constraints: [node.hostname==h3]}}}
  near: {<<: *box, volumes: ["near:/near"], deploy: {placement: {constraints: [node.hostname==h2]}}}
  each: {<<: *box, volumes: ["each:/each"], deploy: {mode: global}}
volumes: {far: {}, held: {}, near: {}, each: {}}
Y
v() { c -p v -f data.yaml "$@"; }
once() { api "$1" run --rm "${@:2}"; }
lacks() { is "" d "$1" volume ls -qf "name=$2"; }
elsewhere="volume v_far is on h3: .*swarmbox volume export"
check "a project with volumes" eval 'd 3 volume create private && v up --wait && api 2 exec v-near-1 touch /near/row'
for i in 1 2; do
	check "host $i: -v of another node's volume" fails "$elsewhere" api $i create -v v_far:/d:ro lab/box
	check "  --mount" fails "$elsewhere" api $i create --mount src=v_far,dst=/d lab/box
	check "  creates none" lacks $i v_far
	check "  volume inspect" is "$(d 3 volume inspect v_far)" api $i volume inspect v_far
	check "  volume rm has the swarm's refusals" fails 'v_far is used by v_far' api $i volume rm -f v_far
	check "  a volume of each node works" once $i -v v_each:/d lab/box true
done
check "so does the node's own volume" is row once 2 -v v_near:/d lab/box ls /d
check "  and any on a worker" once 3 -v v_near:/d lab/box true
check "a volume of no service stays its host's" eval 'api 1 volume rm -f private && d 3 volume inspect private'
check "  and its name is free" once 1 -v private:/d lab/box true
check "a local volume of that name" d 1 volume create v_far
check "  is refused, too" fails "$elsewhere" api 1 create -v v_far:/d lab/box
check "  and removed alone" eval 'api 1 volume rm v_far && lacks 1 v_far && d 3 volume inspect v_far'
check "--volumes-from" is row once 2 --volumes-from v-near-1 lab/box ls /near
check "  with a mode, a name and a network" fails Read-only \
	once 2 --name copy --network v_default --volumes-from v-near-1:ro lab/box touch /near/row
check "  with the namespaces of others" is "$(api 2 exec p-web-2 readlink /proc/self/ns/net)" once 2 \
	--volumes-from v-near-1 --network container:p-web-2 --pid container:p-web-2 lab/box readlink /proc/1/ns/net
for option in --volumes-from=shop_db --network=container:shop_db; do
	check "$option says where it is" fails "shop_db is on h3: .*${db:0:12}" api 2 create "$option" lab/box
done
for word in shop_db v-near-1; do
	check "  a local $word comes first" eval 'd 2 create --name $word -v /local lab/box &&
		once 2 --volumes-from $word lab/box test -d /local && d 2 rm -v $word'
done
for body in '{' '{"HostConfig":[1]}' '{"HostConfig":{"Binds":[1,""],"Mounts":{"a":1},"VolumesFrom":[1,":","p-web-1/json"]}}'; do
	check "the engine refuses $body" has '^[45]00$' status_of /containers/create -H Content-Type:application/json -d "$body"
done
check "after down" v down
check "  the data is still elsewhere" fails "$elsewhere" api 2 create -v v_far:/d lab/box
check "  volume rm waits for the deletion" eval 'api 2 volume rm v_far && lacks 3 v_far'
check "  a container holds a volume" d 3 create --name holder -v v_held:/d lab/box
check "  which remains" fails 'v_held remains on h3' api 1 volume rm v_held
check "  until that is gone" eval 'd 3 rm holder && api 1 volume rm v_held && lacks 3 v_held'

check "exec" exits 3 e db sh -c 'exit 3'
check "  with input" eval 'c exec -T db cat <random | cmp - random'
check "  with unread input" is y eval 'c exec -T db head -1 < <(yes)'
check "  with options" is "5 /tmp b" e -u 5 -w /tmp -e A=b db sh -c 'echo $(id -u) $PWD $A'
check "  with a terminal" python3 "$LAB_TREE/tests/lab/terminal.py" "$SWARMBOX" compose -H "$socket" exec db sh
check "  detached" eval 'e -d db touch /detached && eventually 5 e db test -e /detached'
check "  of a wrong replica" fails 'service "web" is not running container #3' e --index 3 web true
# Abandons 3 x 50 silent streams, which is more than a node allows at once.
abandon_streams() {
	local pids status
	for _ in 1 2 3; do
		pids=() && : >heard
		for _ in {1..50}; do
			curl -sN --unix-socket "${socket#unix://}" "http://localhost/containers/$db/logs?stdout=1&follow=1" >>heard &
			pids+=($!)
		done
		eventually 20 is 50 grep -ac ready heard && e db true
		status=$?
		kill "${pids[@]}" && wait "${pids[@]}"
		[ "$status" = 0 ] || return
	done
}
open_files() { x 3 ls "/proc/$(daemon 3)/fd" | wc -l; }
before=$(open_files)
are_closed() { test "$(open_files)" -lt $((before + 5)); }
check "  killed clients use up no place" abandon_streams
for _ in {1..10}; do says begun TERM "$SWARMBOX" compose -H "$socket" exec -T db sh -c 'echo begun; sleep 999'; done
check "  also after the end of their input" eventually 10 are_closed
# One process asks for more streams than a node has, and keeps them during a command.
beside_greedy_client() {
	x 2 python3 - /run/swarmbox/docker.sock "$@" <<'P'
import socket, subprocess, sys
streams, statuses = [socket.socket(socket.AF_UNIX) for _ in range(140)], []
for s in streams:
    s.settimeout(80)
    s.connect(sys.argv[1])
    s.sendall(b"GET /containers/shop_db/logs?stdout=1&follow=1 HTTP/1.1\r\nHost: x\r\n\r\n")
    statuses.append(s.recv(12, socket.MSG_WAITALL)[-3:])
assert (statuses[90], statuses[-1]) == (b"200", b"503"), statuses
sys.exit(subprocess.call(sys.argv[2:]))
P
}
check "  a greedy client stops no other" beside_greedy_client "$SWARMBOX" compose exec -T db true
check "logs of a wrong replica" fails 'no container #3' c logs --index 3 web
check "a container_name does not scale" fails container_name c scale db=2

# Ctrl-C and the end of a CI job signal the whole process group, which includes ssh.
start_sshd() {
	ssh-keygen -qt ed25519 -N '' -f key && echo "$(bare_address 2) $(<key.pub)" >known && mkdir bin || return
	printf '#!/bin/sh\nexec %s -F none -i key -o UserKnownHostsFile=known "$@"\n' "$(command -v ssh)" >bin/ssh
	chmod +x bin/ssh && x 2 mkdir -p /run/sshd && x 2 /usr/sbin/sshd -f /dev/null -h "$PWD/key" \
		-o "AuthorizedKeysFile=$PWD/key.pub" -o StrictModes=no -o UsePAM=yes
}
signal_remote_run() {
	: >output
	host_enter 0 setsid env --default-signal "PATH=$PWD/bin:$PATH" "$SWARMBOX" compose -H "ssh://root@$("$LAB" ip 2)" \
		run --rm db sh -c 'trap "exit 9" INT; echo begun; sleep 999 & wait' >>output 2>&1 &
	eventually 20 has begun cat output && kill -s "$1" -- "-$!" && wait $!
}
check "a manager has sshd" start_sshd
check "  run passes Ctrl-C on" exits 9 signal_remote_run INT
for signal in TERM KILL; do
	check "  $signal ends it" exits '1|137' signal_remote_run $signal
	check "  and leaves nothing" eventually 10 is "" d 3 ps -aqf name=-run-
done
check "run on another node" eval 'c run -qT --rm db cat <random | cmp - random'
check "top" has '^db +1 .*sleep 9999' c top
check "port" is 0.0.0.0:8080 c port web 80
check "  a wrong one" fails 'no port 81/tcp for container p-web-1: 80/tcp' c port web 81
check "images" has '^shop_db +lab/box +latest +linux/' c images
check "  -q" is "$(d 3 inspect -f '{{slice .Image 7}}' "$db")" c images -q db
check "  as JSON" has '^\[\{"ContainerName":"shop_db".*"Size":[0-9]+' c images --format json db

# Each case runs with docker's cp and ours, in equal folders.
mkdir -p tree/dir/sub tree/there && echo a >tree/file && echo b >tree/dir/sub/b && ln -s file tree/link && ln -s dir tree/to
chmod 750 tree/file && chmod 1777 tree/dir/sub && ln tree/dir/sub/b tree/dir/hard
d 3 cp tree "$db:/tree" >/dev/null
content='cd "$0" && find . | sort | xargs stat -c "%N %a %F" && find . -type f | sort | xargs cat'
copies_alike() {
	rm -rf one two && cp -a tree one && cp -a tree two
	d 3 exec "$db" sh -c 'rm -rf /one /two && cp -a /tree /one && cp -a /tree /two'
	d 3 cp "${@:3}" "$db:/tree/$1" "one/$2"
	exits $? c cp "${@:3}" "db:/tree/$1" "two/$2" && is "$(sh -c "$content" one)" sh -c "$content" two || return
	d 3 cp "${@:3}" "tree/$1" "$db:/one/$2"
	exits $? c cp "${@:3}" "tree/$1" "db:/two/$2" && is "$(e db sh -c "$content" /one)" e db sh -c "$content" /two
}
for words in "file new" "file there" "file new/" "file no/new" "file to" "dir/hard link" "dir new" "dir there" "dir/. there" \
	"dir/. new" "dir file" "link there" "link there -L" "to new -L" "nothing new"; do
	check "cp $words" eval "copies_alike $words"
done
mkdir -p odd/sub && echo a >odd/first && ln odd/first odd/sub/second && mkfifo odd/pipe
for words in "odd db:/odd" "odd/. db:/odd/sub"; do
	check "cp $words keeps named pipes and hard links" eval "c cp $words &&
		e db sh -c 'cd ${words#*:} && test -p pipe && test first -ef sub/second'"
done
check "cp to all replicas" eval 'c cp tree/file web:/all && e --index 2 web test -e /all'
check "  to one" eval 'c cp --index 2 tree/file web:/only && not e web test -e /only'
check "  through pipes" eval '(sleep 1; c cp db:/tree/dir -) | c cp - db:/tmp && is b e db cat /tmp/dir/sub/b'
check "  of nothing" exits 1 eval 'c cp - db:/tmp </dev/null'
check "  --dry-run" eval 'c cp --dry-run db:/tree dry && not test -e dry'
check "export" eval 'c export -o all.tar db && is a tar -xOf all.tar tree/file'
truncate -s "${REACH_MB:-1000}M" large
check "  a large file in 64 MB" eval '(ulimit -v 65536 && c cp large db:/ && c cp db:/large again) && cmp large again'
rm -f large again
check "  a slow reader" is "$((${REACH_MB:-1000} << 20))" eval 'e db cat /large | (sleep 3; wc -c)'
for i in 1 2 3; do check "  host $i has needed $(peak_kb $i) KB" test "$(peak_kb $i)" -lt 40000; done

for verb in kill pause unpause top images events; do
	check "$verb of a wrong service" fails 'no such service: nosuch' c $verb db nosuch
done
check "kill --dry-run" has 'DRY-RUN.* shop_db Killed' c kill --dry-run
begin=$(date +%s)
check "pause" eval 'c pause db && is paused c ps --format "{{.State}}" db'
check "  again" fails 'already paused' c pause db
check "unpause" eval 'c unpause db && is running c ps --format "{{.State}}" db'
check "kill -s" eval 'c kill -s HUP db && eventually 5 has reloads api 1 logs shop_db'
check "kill" eval 'c kill db && is "exited 137" c ps -a --format "{{.State}} {{.ExitCode}}" db'
check "  docker wait" is 137 api 1 wait shop_db
check "events" has " container die $db .*exitCode=137.*name=shop_db" c events --since "$begin" --until 0s
check "  as JSON" has '^\{"action":"pause",.*"service":"db"' c events --json --since "$begin" --until 0s db
check "new containers" c up --wait --force-recreate
check "  take the names" is "p-web-1:running p-web-2:running shop_db:running" listed 2

mkdir -p config/cli-plugins && ln -s "$SWARMBOX" config/cli-plugins/docker-compose
check "as docker-compose" is 0.0.0.0:8080 env DOCKER_HOST="$socket" config/cli-plugins/docker-compose -p p port web 80
check "as docker's plug-in" has shop_db api 1 --config "$PWD/config" compose -p p ps
for words in stop down "up -d" "run db true"; do
	check "Docker's Compose may not $words" has "use 'swarmbox compose'" eval "DOCKER_HOST=$socket $theirs $words"
done
check "  and has changed nothing" is "p-web-1:running p-web-2:running shop_db:running" listed 2
echo 'services: {second: {image: lab/box, network_mode: none}}' >other.yaml
check "at the engine, it starts a container" x 3 "$theirs" -f other.yaml up -d
check "  which health names" eventually 10 has "Compose runs p-second-1" sb 1 health
check "  until it is gone" eval 'd 3 rm -f p-second-1 && eventually 10 not has p-second-1 eval "sb 1 health || true"'

cat >gone.yaml <<'Y'
services:
  many:
    image: lab/box
    stop_grace_period: 0s
    deploy: {replicas: 3, placement: {constraints: [node.hostname==h3]}}
Y
left() { d 3 ps -aq --filter label=com.docker.compose.project=gone | wc -l; }
check "a second project on the worker" c -p gone -f gone.yaml up --wait
check "  scaling down returns when a container is gone" eval 'c -p gone -f gone.yaml scale many=2 && is 2 left'
check "  and so does down" eval 'c -p gone -f gone.yaml down && is 0 left'

api 2 exec shop_db sh -c 'echo begun; sleep 999' >output 2>&1 &
client=$!
check "a node dies during a command" eval 'eventually 10 has begun cat output && sb_kill 3'
wait $client
check "  which fails" test $? != 0
check "  and the next request says why" eventually 10 fails 'h3 is not connected' api 1 top shop_db

check "with a leader, a volume is elsewhere" fails 'v_near is on h2' api 1 create -v v_near:/d lab/box
check "  without one, the engine decides" eval 'sb_kill 2 && eventually 20 api 1 create -v v_near:/d lab/box'
lab_end
