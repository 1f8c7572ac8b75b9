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
check "up with the former file" up
check "  keeps the container" is "$before" c ps -q
check "  and warns" has '^warning: shop-web-1 may read a copy of .*/conf: after an edit' cat said
check "  only once" eval 'up && not grep -q copy said'
echo three >conf
check "  of a copy" reads one
check "up with the next edit" up
check "  brings the original" reads three
echo four >conf
check "  and its edits" reads four
cd / || exit 1
lab_end
