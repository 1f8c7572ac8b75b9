#!/bin/bash
# Each key of a service gives the container that Docker's Compose gives. KEYS="a b": only these keys.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/imitated_gpu.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
get_cdi_engine
LAB_ENGINE=${LAB_ENGINE:-$CDI_ENGINE} lab_begin 1

read -ra keys <<<"${KEYS:-}"
compare() { x 1 python3 "$LAB_TREE/tests/lab/compose/compose_keys.py" "$SWARMBOX" "$theirs" "${keys[@]}" >../verdicts; }

check "an engine for GPUs" imitate_engine 1
check "a GPU" imitate_gpu 1
check "a swarm of one, whose logs are as unlimited as Compose's" sb 1 init --limit-logs=false
mkdir "$LAB_TMP/keys" && cd "$LAB_TMP/keys" || exit 1
check "the containers are the same, or the key is named" compare
grep -vE ': (the same container|both refuse the file)$' ../verdicts
cd / || exit 1
lab_end
