#!/bin/bash
# A project's read-only binds on two hosts, modes and owners, networks and ports that change, images,
# and the move from Docker's Compose.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 2

c() { sb 1 compose "$@"; }
project() { mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && cat >compose.yaml; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "host 2 joins" join 2 --token "$(token 1 worker)" "$(address 1)"

project site <<'Y'
services:
  near: &web
    image: lab/box
    stop_grace_period: 0s
    volumes: ["./my certs:/certs:ro"]
    secrets: [key, folder]
    configs: [script]
    deploy: {placement: {constraints: [node.hostname == h1]}}
  far:
    <<: *web
    deploy: {placement: {constraints: [node.hostname == h2]}}
secrets: {key: {file: key}, folder: {file: folder}}
configs: {script: {file: script}}
Y
mkdir -p "my certs/private" folder
echo old | tee "my certs/c.pem" "my certs/private/k" folder/f >key
printf '#!/bin/sh\necho ran\n' >script
chmod 755 script && chmod 600 key && chmod 700 "my certs/private" && chown 999 "my certs/private" key
check "up says what is a copy" has 'far gets a copy of .*/my certs, except on h1: tasks there read the original' c up -d
check "modes and owners travel" is $'700 999\n600 999' c exec -T far stat -c '%a %u' /certs/private /run/secrets/key
check "  so a script runs" is ran c exec -T far /script
check "a secret may be a folder" is old c exec -T far cat /run/secrets/folder/f
echo added >"my certs/more"
check "the folder's host sees a new file at once" is added c exec -T near cat /certs/more
check "health names the other host's copy" eventually 20 has 'my certs has changed.*site_far' sb 1 health
check "  and no other" not has site_near eval 'sb 1 health || true'
echo new >"my certs/c.pem"
check "up" c up --wait
check "  brings the files" is $'new\nadded' c exec -T far cat /certs/c.pem /certs/more
check "  and all is well" eventually 20 sb 1 health
before=$(c ps -q near)
rm -r "my certs"
check "without its source, a task gets the copy" eventually 20 is new c exec -T near cat /certs/c.pem
check "  in the same container" is "$before" c ps -q near
check "  and so does a new task" eval 'sb 1 service update -q --force site_near && is new c exec -T near cat /certs/c.pem'
check "down" c down
check "  leaves the user's files" test -e folder/f
check "  and no copy" eventually 10 is "" x 1 ls /run/swarmbox/tasks

project data <<'Y'
services:
  db: {image: lab/box, stop_grace_period: 0s, volumes: ["db:/db", /anonymous], deploy: {labels: {swarmbox.copy: 1h}}}
  many: {image: lab/box, stop_grace_period: 0s, volumes: ["own:/own"], scale: 2, deploy: {placement: {max_replicas_per_node: 1}}, profiles: [x]}
volumes: {db: , own: }
Y
check "a copied volume on host 2" eval 'sb 1 node update --availability pause h1 && c up -d && sb 1 node update --availability active h1'
volumes=$(d 2 volume ls -q)
check "run" c run -d --rm db touch /db/ran
check "  goes there" eventually 10 c exec -T db test -e /db/ran
check "  and leaves no volume" eventually 20 is "$volumes" d 2 volume ls -q
check "replicas with a volume on each host" eval 'c up -d many && for i in 1 2; do c exec -T --index $i many touch /own/f; done'
check "  run goes to the first" eval 'c run -d --rm many touch /own/ran && eventually 10 c exec -T --index 1 many test -e /own/ran'
check "down -v leaves different data of one name to the user" has "use 'swarmbox volume rm'" c --profile x down -v --remove-orphans
check "  who deletes it" sb 1 volume rm --force data_own

project undo <<'Y'
services:
  app:
    image: lab/box
    stop_grace_period: 0s
    command: [sh, -c, "grep good /conf && sleep 999"]
    volumes: ["./conf:/conf:ro"]
    deploy: {placement: {constraints: [node.hostname == h1]}, update_config: {failure_action: rollback}}
Y
echo good >conf
check "a good file" c up -d
echo bad >conf
check "a bad one is rolled back" has 'rolled back' c up -d
check "  to the earlier content" eventually 20 is good c exec -T app cat /conf
check "down" c down

project some <<Y
services:
  a: {image: $(d 1 inspect -f '{{.Id}}' lab/box | cut -d: -f2), ports: ["8080:80"], container_name: same, stop_grace_period: 0s}
  b: {image: lab/box, ports: ["8080:80"], container_name: same, env_file: gone, networks: [gone]}
  busy: {image: lab/box, ports: ["5000:80"], stop_grace_period: 0s}
  built: {image: "127.0.0.1:5000/built:1", build: {context: ., dockerfile_inline: "FROM lab/box"}}
  absent: {image: "127.0.0.1:5000/absent"}
networks:
  gone: {external: true}
  default:
    internal: \${INTERNAL:-false}
    enable_ipv6: false
    ipam: {config: [{subnet: 172.22.1.0/24}, {subnet: "fd4d:6169::/64"}]}
Y
check "up checks only the chosen service" c up -d a
echo INTERNAL=true >.env
check "a network's new setting" c up -d a
check "  is applied" is true sb 1 network inspect -f '{{.Internal}}' some_default
check "  once" has 'Keeping service' c up -d a
echo "{version: 0.1, storage: {inmemory: {}}, http: {addr: ':5000'}}" >registry.yml
x 1 setsid -f docker-registry serve registry.yml >/dev/null 2>&1
check "a registry" eventually 10 x 1 curl -sf http://127.0.0.1:5000/v2/
check "push" has 'built:1 Pushed' eval 'c build --builder manager built && c push built'
check "pull" has 'built:1 Pulled' eval 'd 1 rmi 127.0.0.1:5000/built:1 && c pull built'
check "  skips by policy" has 'already present' c pull --policy missing built
check "  fails for a missing image" fails 'absent' c pull -q absent
check "  unless that is forgiven" c pull --ignore-pull-failures absent
rm .env # an internal network would publish nothing
check "up fails if a program has the port" has 'compose up: .*port 5000/tcp' c up -d busy --yes
check "down" c down

project old <<'Y'
services: {db: {image: lab/box, init: true, stop_grace_period: 0s, deploy: {labels: ["${LABEL:-a}=b"]}}}
Y
check "Docker's Compose runs a project" x 1 "$theirs" up -d
check "  with a file of its own" x 1 "$theirs" exec -T db sh -c 'echo kept >/state'
check "  and a guest in its network" d 1 run -d --name proxy --network old_default lab/box
check "up names the guest before anything stops" fails "container proxy uses Compose's network" c up -d
check "the guest leaves, and Compose stops" eval 'd 1 rm -f proxy && x 1 "$theirs" stop'
check "a deploy that the managers refuse" fails 'unknown label' x 1 env LABEL=swarmbox.x "$SWARMBOX" compose up -d
check "  leaves Compose's project whole" eval 'x 1 "$theirs" start && x 1 "$theirs" stop'
check "up says what the task will lack" has 'warning: .*such as /state' c up -d
check "  and has saved it" is kept d 1 run --rm "$(d 1 image ls -q before-swarmbox)" cat /state
cd / || exit 1
lab_end
