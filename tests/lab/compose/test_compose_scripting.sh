#!/bin/bash
# What scripts and tools for Compose rely on: hashes, labels, followed logs, attach, stats, build --push.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
services:
  web:
    image: lab/box
    command: sh -c 'echo hello; sleep 999'
    environment: [V, OWN=own]
    ports: ["8080:80"]
    expose: [80, 90-91/udp]
    volumes: [/anonymous]
    pre_stop: [{command: echo bye}]
  reader: {image: lab/box, stdin_open: true, command: "sh -c 'echo ready; read -r n; echo got $$n; exit $$n'"}
  ticker: {image: lab/box, command: "sh -c 'trap \"exit 9\" USR1; while sleep 0.2; do echo tick; done'"}
  guest: {image: lab/box, network_mode: "service:web"}
  crasher: {image: lab/box, command: "false", deploy: {restart_policy: {condition: any, delay: 9s}}}
  built: {image: "127.0.0.1:5000/built", build: {dockerfile_inline: FROM lab/box}}
networks: {default: {labels: {mark: "${MARK:-a}"}}, spare: }
Y
c() { x 1 timeout --foreground $((30 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
web_label() { d 1 ps -a --filter label=com.docker.compose.service=web --format "web {{.Label \"com.docker.compose.$1\"}}"; }

check "a swarm of one" sb 1 init
outside=("$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock")
check "--no-deps needs what a service shares" fails 'cannot share network namespace with service web' c up -d --no-deps guest
check "a dry run" has 'Planned, and not applied' c up --dry-run web
hash=$(c config --hash web)
check "config --hash creates nothing" is "" sb 1 service ls -q
check "up --all-resources" c --all-resources up -d web
check "  creates an unused network" sb 1 network inspect p_spare
check "  and the container has that hash" is "$hash" web_label config-hash
check "ps lists exposed ports" is '*:8080->80/tcp, 90-91/udp' c ps --format '{{.Ports}}'
check "stats" has '^p-web-1 [0-9.]+% [1-9].* / .* [12]$' c stats --no-stream --format '{{.Name}} {{.CPUPerc}} {{.MemUsage}} {{.PIDs}}'

"${outside[@]}" logs -f >followed 2>&1 &
follower=$!
"${outside[@]}" stats --format '{{.Name}}' >sampled 2>&1 &
sampler=$!
check "logs -f" eventually 10 has hello cat followed
check "  beside stats" eventually 5 has '^p-web-1$' cat sampled
check "  a later service" c up -d reader ticker
check "  joins it" eventually 10 has '^reader-1 +\| ready' cat followed
check "  and stats" eventually 5 has '^p-reader-1$' cat sampled
kill "$sampler"
check "a file in an anonymous volume" c exec -T web touch /anonymous/kept
echo V=2 >.env
check "a change has another hash" not is "$hash" c config --hash web
check "  and up" c up -d web
check "  leaves one container" is "web 1" web_label container-number
check "  with the volume" c exec -T web test -e /anonymous/kept
check "  and its logs" is 'web-1  | hello' c logs web
check "  the follower has seen the hook" eventually 10 has '^web-1 +\|  -> bye' cat followed
kill "$follower"

# The engine detaches a client whose input ends, so this input stays open.
mkfifo input && exec {input}<>input && echo 4 >&"$input"
check "attach has the container's status" exits 4 eval 'c attach reader <input >attached'
check "  and output" is "got 4" cat attached
"${outside[@]}" attach ticker >attached 2>&1 &
follower=$!
check "  without input" eventually 10 has tick cat attached
kill -USR1 "$follower"
check "  it passes a signal on" exits 9 wait "$follower"

echo MARK=b >>.env
check "a network's new label" c up -d web reader ticker
check "  is applied" is b sb 1 network inspect --format '{{.Labels.mark}}' p_default
check "run -e without a value unsets nothing" has '^OWN=own$' c run --rm -e OWN web env
check "a container is removed by hand" api 1 rm -f p-web-1
check "  and has ended" eventually 10 is exited c ps -a --format '{{.State}}' web
check "  so --no-deps cannot share it" fails 'container missing' c up -d --no-deps guest
check "a program that keeps failing" c up -d crasher
check "  is called so" eventually 10 has 'p-crasher-1 Restarting' c up -d crasher

echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: "127.0.0.1:5000"}}' >registry.yml
x 1 docker-registry serve registry.yml >/dev/null 2>&1 &
check "a registry" eventually 10 x 1 curl -sf http://127.0.0.1:5000/v2/
check "build --push" c build --push built
check "  fills it" has latest x 1 curl -sf http://127.0.0.1:5000/v2/built/tags/list
cd / || exit 1
lab_end
