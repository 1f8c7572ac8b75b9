#!/bin/bash
# A second `up` goes by the new release: its built image, and dependencies that the engine has refused.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1

c() { x 1 timeout $((30 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
project() { mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && cat >compose.yaml; }
# up_with VALUE OPTION...: runs `up` with the Compose file's variable V set to VALUE.
up_with() { echo "V=$1" >.env && c up -d "${@:2}"; }
# web_needs PROJECT CONDITION KEYS-OF-DB: writes a project in which web depends on db with that
# condition.
web_needs() {
	project "$1" <<-Y
		services:
		  db: {image: lab/box, stop_signal: KILL, $3}
		  web: {image: lab/box, stop_signal: KILL, depends_on: {db: {condition: service_$2}}}
	Y
}
# ends_with REGEX CMD...: CMD exits with status 1, and its output matches.
ends_with() { has "$1.*=1\$" echo "$({ "${@:2}" 2>&1; echo "=$?"; } | tr -d '\n')"; }
mends() { up_with true && c exec -T web true; }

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
echo 'services: {db: {logging: {driver: json-file, options: {nosuch: x}}}}' >compose.override.yaml
check "  a successor that cannot be prepared" ends_with 'dependency failed to start.*nosuch' up_with true
rm compose.override.yaml
check "  up mends it" mends
check "  the project goes" c down

web_needs started started 'command: ["$V"]'
check "a missing command" ends_with nosuch up_with nosuch
check "  up mends it" mends
cd / || exit 1
lab_end
