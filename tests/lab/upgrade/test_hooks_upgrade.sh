#!/bin/bash
# A pre_start step that the last release has deployed: the upgrade and the next `up` keep its
# service's container, and the step then runs with the service's user.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"

OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || check "the last release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end

compose() { sb 1 compose -p p -f "$LAB_TMP/compose.yaml" "$@"; }
containers() { d 1 ps -q --filter name=p_app; }
users() { d 1 exec "$(containers)" cat /d/log | xargs; }

lab_begin 1
cat >"$LAB_TMP/compose.yaml" <<'END'
services:
  app:
    image: lab/box
    command: sleep 999
    stop_signal: SIGKILL
    restart: always
    user: "1000"
    cap_drop: [NET_RAW]
    read_only: true
    mem_limit: 64m
    environment: {A: a}
    volumes: ["data:/d"]
    pre_start:
      - {command: chmod 777 /d, user: root}
      - {command: "sh -c 'umask 0; id -u >>log'", working_dir: /d, environment: {B: b}}
volumes: {data: {}}
END
check "a swarm of the last release" x 1 "$OLD" init --advertise-addr "$(address 1)"
SWARMBOX=$OLD check "deploys the project" compose up -d
check "and runs the step as root" is 0 users
first=$(containers)

check "the daemon stops" sb_kill 1 TERM
check "and the new one starts" start 1
check "up" eventually 30 compose up -d
check "keeps the container" always 2 is "$first" containers
check "stop" compose stop
check "start" compose start
check "runs the step as the service's user" is "0 1000" users
lab_end
