#!/bin/bash
# An operator's random year with a shop: PostgreSQL, uploaded files and a built front end, on three
# hosts. year/year.py says what must hold after each step. YEAR_SEED and YEAR_WEEKS choose another
# year; YEAR_STEPS='rename db / slow-stop db; rollback' takes these steps instead.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/postgres.sh
. "$LAB_TREE/tests/lab/postgres.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "an operator's year" "PostgreSQL is missing"; lab_end; }
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
export REGISTRY=${LAB_NET:-10.77.0}.1:5000 DOCKER_BUILDKIT=0
lab_begin 3 --insecure-registry "$REGISTRY"
export TEST_PID=$$ WEBSITE=$LAB_TMP/website LAB SWARMBOX PATIENCE_S PG_BIN

# Without a choice, these short weeks run. A new step or fault changes every seed's year.
[ -n "${YEAR_SEED:-}${YEAR_WEEKS:-}${YEAR_STEPS:-}" ] ||
	YEAR_STEPS='rename db / slow-stop db; mounts files; image files; backup; rollback; release web;
		retire files; restore; prune swarmbox / killed-engine db'
# The shop's clients are on the wire.
year=(x 0 python3 -BSu "$LAB_TREE/tests/lab/year/year.py"
	--seed "${YEAR_SEED:-34918}" --weeks "${YEAR_WEEKS:-7}" --steps "${YEAR_STEPS:-}")

# publish BASE NAME: pushes two editions of an image, which differ in a variable.
publish() {
	local edition image
	for edition in 1 2; do
		image=$REGISTRY/$2:$edition
		printf 'FROM %s\nENV EDITION=%s\n' "$1" "$edition" | d 1 build -q -t "$image" - &&
			d 1 push "$image" || return 1
	done
}

echo "{version: 0.1, storage: {filesystem: {rootdirectory: '$LAB_TMP/images'}},
  http: {addr: '$REGISTRY'}}" >"$LAB_TMP/registry.yml"
host_enter 0 docker-registry serve "$LAB_TMP/registry.yml" >/dev/null 2>&1 &
registry=$!
trap 'kill $registry; lab_leave' EXIT

check "a manager" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "worker $i" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "PostgreSQL's image" postgres_image 1
check "a registry" eventually 5 x 0 curl -sSf "http://$REGISTRY/v2/"
check "  has PostgreSQL" publish lab/postgres postgres
check "  and a web server" publish lab/box box
check "  and restic" eval 'restic_image 1 && publish $RESTIC_IMAGE restic'
check "a bucket" s3_start 0
export OFFSITE="--image $REGISTRY/restic:1 --credentials $CREDENTIALS $DESTINATION"
[ "$lab_failed" = 0 ] || lab_end

"${year[@]}" 2>&1 | sed -u 's/^/      /'
check "nothing is lost, and the commands and health tell the truth" test "${PIPESTATUS[0]}" = 0
lab_end
