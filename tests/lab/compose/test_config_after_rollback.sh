#!/bin/bash
# After a rollback, a container reads a copy of its config file. The `up` that corrects the file
# restarts nothing, and must say that a reload would not see the next edit.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

c() { sb 1 compose "$@"; }
reads() { is "$1" c exec -T web cat /conf; }
up() { c up --wait >said 2>&1; }

mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'Y'
services:
  web: {image: lab/box, restart: always, stop_signal: SIGKILL, volumes: ["./conf:/conf:ro"]}
Y
echo one >conf
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a project" up
echo two >conf
check "an edit" up
check "  is rolled back" c rollback
check "up with the edit again" up
check "  replaces the container, and warns of no copy" not grep -q copy said
check "  and is rolled back" c rollback
check "  to a copy" reads one
before=$(c ps -q)
echo one >conf
check "a dry run warns of no copy" eval 'c up --dry-run >said 2>&1 && not grep -q "may read" said'
check "up with the former file" up
check "  keeps the container" is "$before" c ps -q
check "  and warns" has '^warning: web may read a copy of .*/conf: after an edit' cat said
check "  only once" eval 'up && not grep -q copy said'
echo three >conf
check "  of a copy" reads one
check "up with the next edit" up
check "  brings the original" reads three
echo four >conf
check "  and its edits" reads four

# regain: deploys an edit, rolls it back, and restores the file's former content.
regain() { up && echo five >conf && up && c rollback && echo four >conf; }
warns() { has '^warning: web may read a copy of .*/conf: after an edit' cat said; }
check "another rollback" regain
check "  and a stop" c stop
check "  up starts the container, and warns" eval 'up && warns'
check "a third rollback" regain
x 1 timeout -s INT 5 "$SWARMBOX" compose up >said 2>&1 &
check "  an attached up warns" eventually 10 warns
wait $!
cd / || exit 1
lab_end
