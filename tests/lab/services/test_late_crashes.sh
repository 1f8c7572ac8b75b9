#!/bin/bash
# Releases that crash after their success, and dependencies without a health check.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >stack.yml <<'Y'
services:
  web:
    image: lab/box
    command: [sh, -c, "$RUN"]
    stop_grace_period: 0s
    deploy: {restart_policy: {delay: 1s}}
Y
cat >compose.yaml <<'Y'
x-box: &box {image: lab/box, stop_grace_period: 0s}
services:
  db: {<<: *box, command: [sh, -c, "$RUN"], healthcheck: {test: "true", interval: 1s}}
  web: {<<: *box, depends_on: {db: {condition: service_healthy}}}
  easy: {<<: *box, depends_on: {db: {condition: service_healthy, required: false}}}
Y
with() { x 1 env RUN="$1" DOCKER_CONFIG="$PWD" timeout $((50 + PATIENCE_S)) "$SWARMBOX" "${@:2}"; }
deploy() { with "$1" stack deploy -q --resolve-image never -c stack.yml "${@:2}"; }
outcomes() { sb 1 stack history --format '{{.Outcome}}' "$1" | paste -sd' '; }
state() { d 1 ps -a --filter "name=p_$1[.]" --format '{{.State}}'; }
tells() { "${@:2}" >told 2>&1 && has "$1" cat told; }
ends() { "${@:2}" >told 2>&1; [ $? = 1 ] && has "$1" cat told; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a good release" deploy 'exec sleep 999' s
check "one that crashes after its monitor period" deploy 'sleep 12; exit 1' --rollback-on-failure s
check "  is withdrawn, and not undone" eventually 50 is 'succeeded failed' outcomes s
check "a third one fails" exits 1 deploy 'exit 1' --rollback-on-failure s
check "  and returns to what ran before it" has 'rollback to 2;' sb 1 stack history s
check "  which runs" eventually 10 has 'sleep 12' d 1 ps --no-trunc --format '{{.Command}}'
check "a deploy awaits the verdict on a new service" \
	ends 'revision 1 has failed: t_web: task: non-zero exit \(1\)' deploy 'sleep 2; exit 1' t
check "  the stacks go" sb 1 stack rm s t

failures=() # the history outlasts `down`
for status in 1 0; do
	failures+=(failed)
	check "a dependency exits with $status" \
		ends "dependency failed to start: container p-db-1 exited \($status\)" \
		with "exit $status" compose up -d web
	check "  and its dependent is only created" is created state web
	check "  the revision has failed" eventually 5 is "${failures[*]}" outcomes p
	check "  also after a start" ends 'dependency failed to start' with "exit $status" compose start
	check "  down" with true compose down
done
check "up in the foreground ends, too" ends 'web cannot start' with 'exit 1' compose up web
check "  down" with true compose down
check "an optional one may exit" tells 'optional dependency p_db failed' with 'exit 1' compose up -d easy
check "  and the dependent runs" is running state easy
check "a healthy dependency passes" with 'exec sleep 999' compose up -d web
check "  and the dependent runs" is running state web
cd / || exit 1
lab_end
