#!/bin/bash
# A second `up` goes by the new release: its built image, its dependencies, and all its nodes.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 2

c() { x 1 timeout $((30 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
project() { mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && cat >compose.yaml; }
# up_with VALUE OPTION...: the file's $V gets that value.
up_with() { echo "V=$1" >.env && c up -d "${@:2}"; }
# web_needs PROJECT CONDITION KEYS-OF-DB
web_needs() {
	project "$1" <<-Y
		services:
		  db: {image: lab/box, stop_signal: KILL, $3}
		  web: {image: lab/box, stop_signal: KILL, depends_on: {db: {condition: service_$2}}}
	Y
}
# ends_with REGEX CMD...: CMD fails, and prints that.
ends_with() { has "$1.*=1\$" echo "$({ "${@:2}" 2>&1; echo "=$?"; } | tr -d '\n')"; }
mends() { up_with true && c exec -T web true; }
version_on() { d "$1" inspect -f '{{.Config.Labels.v}}' "$(d "$1" ps -q --filter name=all_web)"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"

project built <<<'services: {web: {build: {context: ., args: [V]}, stop_signal: KILL}}'
printf 'FROM lab/box\nARG V\nENV V=$V\n' >Dockerfile
for v in 1 2; do
	check "build $v on the manager" eval 'up_with $v --build --builder docker >../built.log 2>&1'
	check "  sends no image" not grep 'to the manager' ../built.log
	check "  and runs" is $v c exec -T web sh -c 'echo $V'
done

web_needs healthy healthy 'healthcheck: {test: "$V", interval: 300ms, retries: 2, timeout: 1m}'
check "a wrong health check" ends_with 'db-1 is unhealthy' up_with false
check "  and another" ends_with 'db-1 is unhealthy' up_with 'exit 1'
echo 'services: {db: {logging: {driver: json-file, options: {nosuch: x}}}}' >compose.override.yaml
check "  a successor that cannot be prepared" ends_with 'dependency failed to start.*nosuch' up_with true
rm compose.override.yaml
check "  up mends it" mends
check "it breaks again" eval 'c stop web && ends_with "db-1 is unhealthy" up_with false'
check "  and the earlier file mends it" mends
check "  the project goes" c down

web_needs completed completed_successfully 'command: [sh, -c, "$V"]'
check "a failed migration" ends_with 'exited \(3\)' up_with 'exit 3'
check "  and another" ends_with 'exited \(4\)' up_with 'exit 4'
check "  up mends it" mends

web_needs started started 'command: ["$V"]'
check "a missing command" ends_with nosuch up_with nosuch
check "  up mends it" mends

web_needs stopped healthy 'command: [sh, -c, "$V && exec sleep 999"], restart: always,
    healthcheck: {test: pidof sleep, interval: 300ms, retries: 99}'
check "a crashing dependency" exits 1 up_with false
check "  is stopped" c stop
check "  up mends it" mends

check "a second node" join 2 --token "$(token 1 worker)" "$(address 1)"
project all <<'Y'
services:
  web:
    image: lab/box
    stop_signal: KILL
    labels: {v: "$V"}
    healthcheck: {test: "true", interval: 3s}
    deploy: {mode: global}
Y
check "a global service" up_with one --wait
check "  gets a new version" up_with two
check "  on both nodes" is "two two" eval 'echo $(version_on 1) $(version_on 2)'
check "a paused node is not waited for" eval 'sb 1 node update --availability pause h2 && up_with three'
check "  and keeps its version" is "three two" eval 'echo $(version_on 1) $(version_on 2)'
cd / || exit 1
lab_end
