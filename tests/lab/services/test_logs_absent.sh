#!/bin/bash
# While a node is down, the logs of its tasks must not look empty, and the other logs must not look
# complete.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

cat >"$LAB_TMP/shop.yaml" <<'Y'
x-task: &task {image: lab/box, command: [sh, -c, 'echo hello; exec sleep 999']}
services:
  all: {<<: *task, deploy: {mode: global}}
  near: {<<: *task, deploy: {placement: {constraints: [node.hostname==h1]}}}
  far: {<<: *task, deploy: {placement: {constraints: [node.hostname==h2]}}}
Y
compose() { sb 1 compose -p shop -f "$LAB_TMP/shop.yaml" "$@"; }
counted() { "$@" 2>&1 | awk '/hello/ { lines++ } /^(warning|swarmbox): .* h2 / { warnings++ } END { print lines + 0, warnings + 0 }'; }

check "init" sb 1 init
check "a worker joins" sb 2 join --token "$(token 1 worker)" "$(address 1)"
check "services on both" compose up -d
check "all lines come without a warning" eventually 10 is "4 0" counted compose logs
far=$(sb 1 service ps -q shop_far)
check "the worker is cut off" "$LAB" cut 2
check "and down" eventually 30 is down sb 1 node inspect -f '{{.Status.State}}' h2
check "a service on both gives a line and an error" is "1 1" counted sb 1 service logs shop_all
check "  and fails" exits 1 sb 1 service logs shop_all
check "  a followed log begins with a warning" has "^warning: .* h2 " eval 'x 1 timeout 5 "$SWARMBOX" service logs -f shop_all 2>&1 || :'
check "the project names the node once" is "2 1" counted compose logs
check "  and fails" exits 1 compose logs
check "the API ends the log with an error" has "node h2 is incomplete" eval 'api 1 service logs shop_all 2>&1 || :'
check "a service on the manager does not" is "1 0" counted sb 1 service logs shop_near
for name in shop_far "$far"; do
	check "logs that are all there give an error" fails "node h2 is incomplete: that node is down" sb 1 service logs "$name"
done
lab_end
