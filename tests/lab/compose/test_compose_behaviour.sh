#!/bin/bash
# A running project behaves as under Docker's Compose, except as behaviour/differences.py lists.
# BEHAVIOUR_SEED and BEHAVIOUR_WALKS choose another run. BEHAVIOUR_STEPS='exit db-1 3; reboot' takes
# only these steps (behaviour/steps.py), after a first `up`.
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
seed=${BEHAVIOUR_SEED:-1}
export REGISTRY=${LAB_NET:-10.77.0}.1:5000 DOCKER_BUILDKIT=0
lab_begin 2 --insecure-registry "$REGISTRY"

# Without a name server, Docker's resolver is silent about unknown names.
host_enter 0 python3 "$LAB_TREE/tests/lab/name_server.py" serve "$(bare_address 0)" 127.0.0.1 &
name_server=$!
echo "{version: 0.1, storage: {inmemory: {}}, http: {addr: '$REGISTRY'}}" >"$LAB_TMP/registry.yml"
host_enter 0 docker-registry serve "$LAB_TMP/registry.yml" >/dev/null 2>&1 &
registry=$!
trap 'kill $name_server $registry; lab_leave' EXIT

check "a swarm of one" sb 1 init || lab_end
export LAB SWARMBOX PATIENCE_S
env -C "$LAB_TMP" python3 -BSu "$LAB_TREE/tests/lab/behaviour/compare.py" "$theirs" "$seed" \
	"${BEHAVIOUR_WALKS:-3}" "${BEHAVIOUR_STEPS:-}" 2>&1 | sed -u 's/^/      /'
check "the differences are exactly the listed ones, with seed $seed" test "${PIPESTATUS[0]}" = 0
lab_end
