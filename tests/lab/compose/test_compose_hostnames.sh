#!/bin/bash
# A container with data keeps its default host name when its project begins to restart in place.
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 1

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
compose() { x 1 env DOCKER_HOST=unix:///run/docker.sock "$theirs" "$@"; }
names() { "$1" exec -T --index 1 db hostname </dev/null && "$1" exec -T --index 2 db hostname </dev/null; }

cd "$LAB_TMP" && cat >compose.yaml <<'Y'
name: p
services:
  db:
    image: lab/box
    scale: 2
    stop_grace_period: 0s
    labels: {swarmbox.restart: "${WAY:-in-place}"}
    volumes: [data:/data]
volumes: {data: }
Y
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "Compose runs the project" compose up -d
before=$(names compose)
check "  and stops it" compose stop
check "up takes it over" has "db keeps its host name ${before:0:12} until 'down'" c up -d
check "  with its host names" is "${before:?}" names c
containers=$(c ps -q)
check "a second up" not has 'host name' c up -d
check "  replaces nothing" is "${containers:?}" c ps -q
check "a one-off command has another name" not has "$before" c run --rm -T db hostname

WAY=new-task check "tasks of Docker's rule, as after an upgrade" c up -d
before=$(names c)
check "begin to restart in place" c up -d --yes
check "  with their host names" is "${before:?}" names c
lab_end
