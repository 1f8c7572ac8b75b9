#!/bin/bash
# `swarmbox compose` on three hosts, from another computer, and after Docker's Compose.
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 3

c() { sb 1 compose "$@"; }
# Runs compose on the test's own computer, whose docker uses the engine of host 3.
away() {
	DOCKER_HOST=unix:///proc/$("$LAB" pid 3)/root/run/docker.sock DOCKER_BUILDKIT=0 "$SWARMBOX" compose \
		-H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$@"
}
project() { mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && cat >compose.yaml; }
nodes_of() { c ps --format '{{.Node}}' "$@" | sort -u | xargs; }

check "random env files give Compose's values" python3 "$LAB_TREE/tests/lab/compose/compose_env.py" "$SWARMBOX" "$theirs"

project old <<'Y'
services:
  db: {image: lab/box, restart: always, volumes: ["db:/db", /anonymous], ports: ["8081:80"]}
volumes: {db: }
Y
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "host $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "Docker's Compose runs a project" x 1 "$theirs" up -d
check "  with data" x 1 "$theirs" exec -T db sh -c 'echo named >/db/f; echo unnamed >/anonymous/f'
check "up refuses to run beside it" fails "docker compose stop" c up -d
check "Compose stops" x 1 "$theirs" stop
check "up takes over" c up --wait
check "  with both volumes" is $'named\nunnamed' c exec -T db cat /db/f /anonymous/f
check "  and leaves no container of Compose" is "" api 1 ps -aq --filter is-task=false
check "its daemon restarts" eval 'sb_kill 1 TERM && start 1'
check "new tasks" eventually 10 c up --wait --force-recreate
check "  keep both" is $'named\nunnamed' c exec -T db cat /db/f /anonymous/f
check "down -v" c down -v
check "  deletes both" is "" d 1 volume ls -q

project shop <<'Y'
services:
  web:
    build: .
    restart: always
    volumes: ["./web.conf:/etc/web.conf:ro"]
    deploy: {replicas: 3, placement: {max_replicas_per_node: 1}, update_config: {parallelism: 0}}
Y
printf 'FROM lab/box\nCOPY version /\nVOLUME /declared\n' >Dockerfile
echo 1 >version
echo first >web.conf
chmod 600 web.conf
in_all() { for i in 1 2 3; do c exec -T --index "$i" web sh -c "$1"; done | xargs; }
check "from another computer, with its docker" has "Sending shop-web" away up --wait
check "  on all hosts" is "h1 h2 h3" nodes_of web
check "  with image and file" is "1 first 1 first 1 first" in_all 'cat /version /etc/web.conf'
check "  and the file's mode" is "600 600 600" in_all 'stat -c %a /etc/web.conf'
before=$(c ps -q)
check "the same build again" away up --wait --build
check "  restarts nothing" is "$before" c ps -q
echo 2 >version
echo second >web.conf
check "a changed build" away build --builder manager
check "  and up" away up --wait
check "  reach all hosts" is "2 second 2 second 2 second" in_all 'cat /version /etc/web.conf'
echo 'RUN exit 7' >>Dockerfile
before=$(c ps -q)
check "a failed build is named" has 'compose.yaml:2:3: services.web: build: .*code: 7' \
	away up -d --build --builder manager
check "  and changes nothing" is "$before" c ps -q
check "down by name alone" c -p shop down

project notes <<'Y'
services:
  fill: {image: lab/box, command: [sh, -c, "echo filled >/shared/f"], volumes: ["shared:/shared"]}
  read:
    image: lab/box
    restart: always
    volumes: ["shared:/shared"]
    depends_on: {fill: {condition: service_completed_successfully}}
  write: {image: lab/box, restart: always, scale: 2, volumes: ["./data:/data"]}
  large: {image: lab/box, restart: always, volumes: ["./large:/large:ro"]}
  after: {image: lab/box, restart: always, depends_on: {write: {restart: true, condition: service_started}}}
volumes: {shared: }
Y
head -c 600000 /dev/zero >large
check "another computer brings a writable folder and a file beyond the limit" away -p far up -d write large
check "  the file arrives" is 600000 away -p far exec -T large stat -c %s /large
check "  and the folder is not that computer's" eval 'away -p far exec -T write touch /data/f && not test -e data'
check "  down" away -p far down
check "on the manager both work" has 'large runs on h1' c up --wait
check "  and keep their tasks there" is h1 nodes_of write large
check "a one-off service ran where its volume is" is filled c exec -T read cat /shared/f
check "a note" c exec -T write sh -c 'echo noted >/data/f'
for i in 1 2 3; do
	check "host $i reboots" eval "'$LAB' crash $i && '$LAB' boot $i && start $i"
done
check "the volume has its data" eventually 60 is filled c exec -T read cat /shared/f
check "  and so has the folder" eventually 60 is noted c exec -T write cat /data/f
check "all run again" eventually 60 has . c ps -q after
before=$(c ps -q after)
echo 'services: {write: {environment: [NEW=1]}}' >compose.override.yaml
check "a dependency changes" c up --wait
check "  and restarts the service that asks for that" not has "$before" c ps -q after
check "down" c down -v

BIN=$(dirname "$(printf '%s\n' /usr/lib/postgresql/*/bin/psql | tail -n1)")
# The database borrows this machine's programs.
project whole <<Y
services:
  db:
    image: lab/box
    restart: always
    ports: ["5432:5432"]
    volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /etc/passwd:/etc/passwd:ro, "db:/data"]
    stop_signal: SIGINT
    deploy: {placement: {constraints: [node.hostname == h2]}}
    healthcheck: {test: [CMD, $BIN/pg_isready, -h, 127.0.0.1], interval: 1s, start_period: 5m}
    command:
      - sh
      - -c
      - |
        chown 65534 /data; run="/usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups"
        [ -e /data/pg/PG_VERSION ] || { \$\$run $BIN/initdb -U postgres /data/pg &&
          echo 'host all all all trust' >>/data/pg/pg_hba.conf; }
        rm -f /data/pg/postmaster.pid
        exec \$\$run $BIN/postgres -D /data/pg -h '*' -k ''
  web:
    build: .
    restart: always
    network_mode: service:tunnel
    volumes: ["./web.conf:/www/conf:ro", "uploads:/www/uploads"]
    depends_on: {db: {condition: service_healthy}}
  tunnel:
    image: lab/box
    restart: always
    command: [sleep, "10000"]
    devices: [/dev/net/tun]
    ports: ["8080:80"]
    deploy: &apart {placement: {constraints: [node.hostname == h3]}}
  worker: {image: lab/box, restart: always, volumes: ["uploads:/uploads"], deploy: *apart}
volumes: {db: , uploads: }
Y
printf 'FROM lab/box\nRUN echo built >/www/build\n' >Dockerfile
echo configured >web.conf
sql() { x 0 env PGCONNECT_TIMEOUT=2 "$BIN/psql" -U postgres -h "$("$LAB" ip 1)" -qAtc "$1"; }
pages() { x 0 curl -sm 2 "http://$("$LAB" ip 3):8080/"{build,conf,"uploads/[1-$1]"} | xargs; }
whole() {
	check "a whole project comes up by one command" c up --wait
	check "  on several hosts" is "h2 h3" nodes_of
	check "  with its device" c exec -T tunnel test -c /dev/net/tun
	check "a table" eventually 5 sql 'create table boots (host int primary key)'
	for i in 1 2 3; do
		check "a row is committed" eventually 30 sql "insert into boots values ($i) on conflict do nothing"
		check "a file is written" eventually 30 c exec -T worker sh -c "echo $i >/uploads/$i && sync"
		check "host $i loses power" "$LAB" crash "$i"
		check "  and boots" eval "'$LAB' boot $i && start $i"
		check "  the rows are there" eventually 60 is "$(seq "$i")" sql 'select host from boots order by 1'
		check "  and the build, the config and the files, behind the sidecar" \
			eventually 60 is "built configured $(seq -s ' ' "$i")" pages "$i"
	done
	check "all is well" eventually 60 sb 1 health
	check "down" c down -v
}
if [ -x "$BIN/psql" ]; then whole; else unavailable "a whole project" "needs postgresql"; fi

project short <<'Y'
services:
  talk: {image: lab/box, command: [sh, -c, "echo hello; exec sleep 1000"]}
  fail: {image: lab/box, command: [sh, -c, "sleep 2; false"], profiles: [bad]}
  never: {image: lab/box, depends_on: {fail: {condition: service_completed_successfully}}, profiles: [bad]}
Y
check "in the foreground, until Ctrl-C" says '^talk-1 +\| hello' INT \
	env --default-signal=INT "$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" up
check "  which stops the service" is "" c ps -q
check "up starts it again, from another computer" c up -d --yes
check "  and it runs" is talk c ps --services
check "a failed dependency fails up" has 'short_fail: a task failed' c up -d never
check "  also in the foreground" has 'dependency failed to start: container short-fail-1 exited' c up never
cd / || exit 1
lab_end
