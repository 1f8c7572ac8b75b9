#!/bin/bash
# Dependencies that fail, and what scripts ask of `ps` and `logs`.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
x-box: &box {image: lab/box, stop_grace_period: 0s}
services:
  ill: {<<: *box, healthcheck: {test: test -e /well, interval: 300ms, retries: 2}}
  dead: {<<: *box, command: [sh, -c, exit 3]}
  a: {<<: *box, depends_on: {ill: {condition: service_healthy}}}
  behind: {<<: *box, depends_on: [a]}
  b: {<<: *box, depends_on: {dead: {condition: service_completed_successfully}}}
  c: {<<: *box, depends_on: {ill: {condition: service_healthy}}}
Y
c() { x 1 env DOCKER_CONFIG="$PWD" timeout $((20 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
state() { d 1 ps -a --filter "name=p_$1[.]" --format '{{.State}}'; }
ends() { has "$2.*=$1\$" eval "{ c ${*:3} 2>&1; echo =\$?; } | tr -d '\n'"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "ps and logs of a service without a container" eval 'c ps -q a && c logs a'
check "  of a wrong one" fails 'no such service: nosuch' c ps nosuch
check "an unhealthy dependency" ends 1 'container p-ill-1 is unhealthy' up -d behind
check "  leaves all its dependents created" eval 'is created state a && is created state behind'
check "  and ends up in the foreground" ends 1 'c cannot start' up c
check "a failed one" ends 1 'dependency failed to start: container p-dead-1 exited \(3\)' up -d b
check "  does that, too" is created state b
check "  and fails the next up" ends 1 'dependency failed to start: container p-dead-1 exited' up b
check "up after the cure" eval 'c exec -T ill touch /well && eventually 5 is healthy c ps --format "{{.Health}}" ill &&
	c up -d behind && is running state behind'
check "an end is on standard output" has 'dead-1 exited with code 3' eval 'c up dead 2>/dev/null'
check "ps --filter" is dead c ps --services --filter status=exited
echo '{"psFormat": "{{.Name}}"}' >config.json
check "psFormat and --compatibility" eval 'c --compatibility up -d ill && is p_ill_1 c ps ill && api 1 exec p_ill_1 true'
echo '{"psFormat": "{{.Networks}}"}' >config.json
check "  a format for docker's columns" has SERVICE c ps
echo 'networks: {default: {external: true, name: far}}' >compose.override.yaml
check "a missing network" fails 'network far declared as external' c up -d ill
rm compose.override.yaml && mkdir part && echo S=inner >part/.env && echo 'include: [part/f]' >>compose.yaml
echo '{services: {s: {image: lab/box, secrets: [s]}}, secrets: {s: {environment: S}}}' >part/f
check "a secret from an included project's .env" is inner c run -qT --rm s cat /run/secrets/s
cat >compose.yaml <<'Y'
services:
  db:
    image: lab/box
    command: sh -c 'sleep 1; echo $V >/tmp/index.html; exec httpd -f -h /tmp'
    stop_signal: KILL
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 300ms, start_period: 1m}
    volumes: [db:/data]
  migrate: {image: lab/box, command: wget -qO- db, depends_on: {db: {condition: service_healthy}}}
  app: {image: lab/box, stop_signal: KILL, depends_on: {migrate: {condition: service_completed_successfully}}}
volumes: {db: }
Y
check "a migration" c -p q up --wait
echo V=3 >.env
check "  waits for its database's update" eval 'c -p q up --wait && has "\| 3$" c -p q logs migrate'

cat >compose.yaml <<'Y'
services:
  db: {image: lab/box, stop_signal: KILL, healthcheck: {test: test -e /well, interval: 300ms, start_period: 1h}}
  app: {image: lab/box, stop_signal: KILL, depends_on: {db: {condition: service_healthy}}}
  crashing: {image: lab/box, command: [sh, -c, 'exit 1'], restart: unless-stopped}
  brief: {image: lab/box, command: [sh, -c, 'sleep 4; exit 7']}
Y
for state in new stopped; do
	check "in the foreground, --wait-timeout ends the wait of a $state service" \
		ends 1 'app cannot start: timeout waiting for dependencies' -p r up --wait-timeout 1 db app
	check "  and nothing runs" is "" c -p r ps -q --status running
done
check "it does not limit a service that runs" exits 7 c -p r up --wait-timeout 1 --exit-code-from brief brief
# ends_by SERVICE STATE COMMAND: checks that `up` in the foreground returns when COMMAND has stopped
# the service.
ends_by() {
	c -p r up "$1" &
	eventually 10 has '^[0-9a-f]{12,}$' c -p r ps -q --status "$2" "$1" && c -p r "$3" "$1" && wait $!
}
for verb in stop down; do
	check "another terminal's $verb ends up" ends_by db running $verb
	check "  also between two crashes" ends_by crashing restarting $verb
done
cd / || exit 1
lab_end
