#!/bin/bash
# A dry run rehearses a takeover while Docker's Compose runs, and a rollback works after `down && up`.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
export DOCKER_BUILDKIT=0
lab_begin 1

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
compose() { x 1 env DOCKER_HOST=unix:///run/docker.sock "$theirs" "$@"; }
engine_state() { d 1 ps -a --format '{{.ID}} {{.State}}' && d 1 network ls -q && d 1 images -q; }
release() { printf 'FROM lab/box\nENV EDITION=%s\n' "$1" >app/Dockerfile && echo "conf$1" >app.conf && c up --wait --build; }
# shellcheck disable=SC2016 # the container expands it
edition() { c exec -T web sh -c 'echo $EDITION $(cat /app.conf)' </dev/null; }

mkdir -p "$LAB_TMP/p/app" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
services:
  web:
    image: lab/box
    stop_grace_period: 0s
    environment: {PASSWORD: hush}
    ports: ["8080:80"]
    volumes: [data:/data, ./files:/files, ./app.conf:/app.conf:ro]
    deploy: {update_config: {monitor: 1s}}
volumes: {data: }
Y
echo conf0 >app.conf
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "Docker's Compose runs the project" compose up -d
before=$(engine_state)
check "a dry run plans the takeover" has '^service web: new$' c --dry-run up -d
check "  says what must come first" has "warning: Docker's Compose runs the project p" c --dry-run up -d
check "  calls no existing volume new" not has '^volume data' c --dry-run up -d
check "  hides the password" not has hush c --dry-run up -d
check "  and changes nothing in the engine" is "${before:?}" engine_state
check "  or in the swarm" is '' sb 1 service ls -q
check "the real up is refused" fails "run 'docker compose stop'" c up -d
check "Compose stops" compose stop

sed -i 's|image: lab/box|build: app|' compose.yaml
check "release 1" release 1
# After this `down`, the container loses the host name that it kept from the takeover, which is a
# change in itself.
check "  goes down" c down
check "release 2" release 2
check "a dry run finds no change" has 'No service, network or volume would change' c --dry-run up -d
check "a dry rollback finds the other build" has '^  image: new content$' c --dry-run rollback
containers=$(c ps -q)
sed -i s/8080/8081/ compose.yaml
check "a dry run says that a port needs no container" has 'keeps its containers' c --dry-run up -d
check "  as the real up shows" c up --wait
check "  by the same container" is "${containers:?}" c ps -q
check "down" c down
check "a prune of all unused images" api 1 image prune -af
check "up" c up --wait
check "  runs release 2" is '2 conf2' edition
check "  and makes no revision" is $'1\n2\n3' c history -q
check "a rollback" c rollback 1
check "  brings the image and the file of release 1" is '1 conf1' edition
check "down -v" c down -v
check "  ends the history" fails 'not found' c history
lab_end
