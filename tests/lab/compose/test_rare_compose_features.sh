#!/bin/bash
# Less common files and commands have the results of Docker's Compose, which runs on host 2.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
lab_begin 2
mkdir "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'END'
x-box: &box {image: lab/box, command: [sleep, "9999"], stop_signal: SIGKILL}
services:
  db: *box
  needy: {<<: *box, depends_on: {db: {condition: service_healthy}}}
  easy: {<<: *box, depends_on: {db: {condition: service_healthy, required: false}}}
  hasty: {<<: *box, healthcheck: {test: "true", start_interval: 1s}}
  server: {<<: *box, command: "true", ports: ["8080:80"]}
  job: {<<: *box, stop_signal: SIGTERM, stop_grace_period: 1h, deploy: {mode: replicated-job}}
  daily: {<<: *box, image: "127.0.0.1:9/box", pull_policy: daily}
  often: {<<: *box, image: "127.0.0.1:9/box", pull_policy: every_1s}
  charge: {<<: *box, restart: "no", volumes: ["data:/data"], command: [sh, -c, "echo >>/data/charges; exec sleep 9999"]}
volumes: {data: }
END
cat >canonical.yaml <<'END'
services:
  a:
    image: i
    healthcheck: {retries: 3, test: echo a b, interval: 90s, timeout: 1000ms, start_period: 1m, start_interval: 0.5s}
    post_start: [{user: root, command: "echo 'a b' c", environment: [B=b, A=a]}]
    deploy: {restart_policy: {window: 120s, delay: 1500ms}}
    stop_grace_period: 90s
END

ours() { x 1 env TZ=Asia/Kathmandu DOCKER_CONFIG="$PWD" "$SWARMBOX" compose "$@"; }
theirs() { x 2 env TZ=Asia/Kathmandu DOCKER_CONFIG="$PWD" "$COMPOSE" "$@"; }
# live SERVICE: prints the number of the service's running containers.
live() { d "$host" ps -q --filter "label=com.docker.compose.service=$1" | wc -l; }
charges() { d "$host" run --rm --network none -v p_data:/data lab/box wc -l /data/charges | cut -d' ' -f1; }
left() { d "$host" ps -aq --filter label=com.docker.compose.oneoff=True | wc -l; }
networks() { d "$host" network ls -q --filter name=p_default | wc -l; }
rests() { "$by" ps -a --format '{{.State}}' charge | grep -qx exited; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
for by in theirs ours; do
	host=2
	[ "$by" = theirs ] || host=1
	check "$by: service_healthy needs a check" has 'no healthcheck configured' exits 1 "$by" up -d needy
	check "  and its dependent does not run" is 0 live needy
	check "  unless it is optional" has 'no healthcheck configured' "$by" up -d easy
	check "  start_interval needs start_period" has 'requires healthcheck.start_period' exits 1 "$by" up -d hasty
	check "  a server that has finished fails the wait" exits 1 "$by" up --wait server
	[ "$by" = theirs ] || check "  and health names it" eventually 5 has 'p_server.1 on .* has exited with 0' not sb 1 health
	check "  rm without an answer succeeds" eval '$by rm server </dev/null'
	check "  and removes nothing" has server "$by" ps -a

	check "  a job runs" eval '$by up -d job && is 1 live job'
	check "  stops" eval '$by stop -t 1 job && is 0 live job'
	check "  starts" eval '$by start job && is 1 live job'
	first=$(d "$host" inspect -f '{{.State.StartedAt}}' "$("$by" ps -q job)")
	check "  and restarts" eval '$by restart -t 1 job && is 1 live job'
	check "  as another process" not is "$first" d "$host" inspect -f '{{.State.StartedAt}}' "$("$by" ps -q job)"
	"$by" kill job
	check "  events have the local time" has '"time":"[^"]*[+]05:45"' eval '$by events --json --since 10m --until 0s; true'

	d "$host" tag lab/box 127.0.0.1:9/box
	check "  a period spares the pull" not has Pulling "$by" up -d daily
	check "  until it is over" has Pulling eval 'sleep 1; $by up -d often; true'

	check "  run leaves a container" "$by" run -T db true
	check "  and so does down" eval '$by down && is 1 left'
	check "  which removes its network" eventually 10 is 0 networks
	check "  --remove-orphans removes it" eval '$by down --remove-orphans && eventually 5 is 0 left'

	check "  a command charges once" eval '$by up -d charge && eventually 5 is 1 charges'
	"$LAB" stop "$host" && "$LAB" start "$host"
	check "  the engine's restart ends it" eventually 30 rests
	[ "$by" = theirs ] || check "  health names it" eventually 10 has 'p_charge.1 on .* was interrupted' not sb 1 health
	check "  and does not repeat it" always 3 is 1 charges
	check "  but start does" eval '$by start charge && eventually 5 is 2 charges'
done
check "both have one canonical form" diff <(theirs -f canonical.yaml config | sort) <(ours -f canonical.yaml config --normalize | sort)
cd / || exit 1
lab_end
