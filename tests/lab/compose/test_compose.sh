#!/bin/bash
# `swarmbox compose` on one host: a project with a build, files, folders, names and an order.
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir -p "$LAB_TMP/My.Shop"/{app/skipped,site/empty}
cd "$LAB_TMP/My.Shop" || exit 1
cat >compose.yaml <<'Y'
services:
  migrate:
    image: lab/box
    command: [sh, -c, "echo run >>/db/runs; echo migrated"]
    volumes: ["db:/db"]
  db.main:
    image: lab/box
    container_name: the.base
    restart: always
    volumes: ["db:/db", "./data:/data"]
    depends_on: {migrate: {condition: service_completed_successfully}}
    healthcheck: {test: [CMD, test, -e, /tmp/ready], interval: 200ms, retries: 10000}
  web:
    build: {context: app, args: {WORD: "${WORD}"}}
    links: ["db.main:store"]
    environment: {FORMAT: "{{.Name}} $(x)"}
    volumes: ["./site:/www:ro", "./run.sh:/run.sh:ro", /scratch]
  tool:
    image: lab/box
    command: [sh, -c, "echo last words; exit 3"]
    profiles: [tools]
volumes: {db: }
Y
echo 'services: {web: {ports: ["8080:80"]}}' >compose.override.yaml
echo 'WORD="a b" # for the build' >.env
printf 'FROM lab/box\nARG WORD\nLABEL word="%s"\nCOPY . /app\n' "\$WORD" >app/Dockerfile
echo skipped >app/.dockerignore
echo 1 | tee app/version app/skipped/file >site/index.html
: >site/nothing
printf '#!/bin/sh\necho ran\n' >run.sh && chmod 755 run.sh

c() { sb 1 compose "$@"; }
in_web() { c exec -T web sh -c "$1"; }
lasting() { c ps -q db.main web; }

check "a swarm of one" sb 1 init
echo 'services: {a: {image: lab/box, volumes: ["./new:/n"]}, b: {image: lab/box, port: 1}}' >bad.yaml
check "a bad file gives its line and cause" fails 'bad.yaml:1:[0-9]+: services.b: unknown key "port"' \
	c -f bad.yaml up -d
check "  and creates no service" is "" sb 1 service ls -q
check "  nor a folder" not test -e new

check "up, although the database waits for web" c up -d --builder manager
check "it is a stack" has '^myshop +3' sb 1 stack ls
check "the database is not healthy yet" has 'the.base .* h1 .*health: starting' c ps
check "exec" c exec -T db.main touch /tmp/ready
check "the one-off service has ended" has 'myshop-migrate-1 .*Exited \(0\)' c ps -a
check "its log" is "migrate-1  | migrated" c logs migrate
for name in db.main the.base store; do
	check "the name $name" eventually 10 in_web "timeout 2 wget -qO- http://$name/cgi-bin/who"
done
check "a variable is no template" is "{{.Name}} \$(x)" in_web "echo \"\$FORMAT\""
check "the build has its argument" is "a b" d 1 inspect -f '{{.Config.Labels.word}}' myshop-web
check "  and no ignored file" is ".dockerignore Dockerfile version" in_web 'ls -A /app | xargs'
check "a folder hides the image's" is "empty index.html nothing" in_web 'ls /www | xargs'
check "  and is read-only" fails "Read-only" in_web 'touch /www/new'
check "an empty file, and a program" is "0 ran" in_web '{ wc -c </www/nothing; /run.sh; } | xargs'
check "the override's port" eventually 10 is 1 x 1 curl -sf -m 2 http://127.0.0.1:8080/
check "a missing folder is created" c exec -T db.main touch /data/written
check "  beside the file" test -e data/written
check "data in an anonymous volume" in_web 'echo kept >/scratch/note'

check "exec -d returns while the command runs" \
	c exec -d web sh -c 'until [ -e /tmp/go ]; do echo x; sleep 0.1; done; echo late >/tmp/late'
check "  and that goes on" eventually 10 is late in_web 'touch /tmp/go; cat /tmp/late'

before=$(lasting)
check "--dry-run says what down would do" has "DRY-RUN.* the.base Removed" c --dry-run down -v
check "  also after the command" has "DRY-RUN.* myshop-web-1 Stopped" c stop --dry-run
echo 'services: {web: {deploy: {labels: {swarmbox.copy.wiat: 1m}}}}' >../typo.yaml
check "  refuses a wrong label" fails "did you mean swarmbox.copy.wait" c -f compose.yaml -f ../typo.yaml up -d --dry-run
check "  and no right one" has "Planned, and not applied" c up -d --build --dry-run
check "stop" has '^ Container myshop-web-1 Stopped$' c stop -t 0 web
check "run, with piped input" is "in 1" eval 'echo in | c run --rm --no-deps web cat - /www/index.html 2>/dev/null | xargs'
check "up with an unchanged build" c up --wait --build --builder manager
check "  keeps the containers" is "$before" lasting
check "  but runs the one-off service again" eventually 10 is 2 c exec -T db.main grep -c run /db/runs
echo 2 >site/index.html
check "a task sees a changed file at once" is 2 in_web 'cat /www/index.html'
check "up with a changed file" c up -d web --no-deps
check "  brings it" eventually 10 is 2 in_web 'cat /www/index.html'
check "  and keeps the anonymous volume" is kept in_web 'cat /scratch/note'

check "in the foreground, the status of a service" exits 3 \
	eval 'c up --exit-code-from tool tool >said 2>&1'
check "  after its log" has '^tool-1  \| last words$' cat said

check "down of one service, with its volumes" c down -v web
check "  deletes the anonymous volume" not has anonymous d 1 volume ls
check "down" c --profile tools down
check "  leaves no container" is "" d 1 ps -aq
check "  nor a secret" is "" sb 1 secret ls -q
check "  nor a network" not has myshop sb 1 network ls
check "  but the volume" has myshop_db d 1 volume ls
check "  and the image" has myshop-web d 1 image ls
check "down says if it finds nothing" has 'no service of the project myshop' c down
check "down -v --rmi local" is "Removing image myshop-web
Removing volume myshop_db
This data of myshop stays:
HOST      MOUNT           KIND       NAME
h1        db-main:/data   checkout   $PWD/data" c down -v --rmi local
check "  deletes the volume" not has myshop_db d 1 volume ls
check "  and the built image" not has myshop-web d 1 image ls
check "  but no other" has lab/box d 1 image ls
check "an image with a name of its own" d 1 tag lab/box lab/named
echo 'services: {a: {image: lab/named}}' >named.yaml
check "down --rmi all" c -f named.yaml down --rmi all
check "  removes it" not has lab/named d 1 image ls

cat >failing.yaml <<'Y'
services:
  slow: {image: lab/box, command: [nosuch], deploy: {restart_policy: {delay: 1h}}}
  few: {image: lab/box, command: [nosuch], deploy: {restart_policy: {delay: 10ms, max_attempts: 1}}}
  vpn: {image: lab/box, command: [nosuch]}
  guest: {image: lab/box, network_mode: "service:vpn"}
  later: {image: lab/box, depends_on: [vpn]}
Y
f() { x 1 timeout $((20 + PATIENCE_S)) "$SWARMBOX" compose -f failing.yaml "$@"; }
check "up does not wait through a long restart delay" has 'compose up: .*restart delay is 1h' f up -d slow
check "  and ps says why the task waits" has 'slow-1 .*Restarting, failed .*nosuch' f ps
before=$(sb 1 service ps -q myshop_slow | wc -l)
check "the next up tries again at once" has 'compose up: the update is paused.*run .up. again' f up -d slow
check "  with a new task" test "$(sb 1 service ps -q myshop_slow | wc -l)" -gt "$before"
check "up ends with the last attempt" has 'attempts are used up' f up -d few
for name in guest later; do
	check "up in the foreground ends if $name cannot start" has "$name cannot start: vpn has failed" f up $name
done
check "down" f down
# undone COMMAND: deploys a service that runs COMMAND and is rolled back if its update fails.
undone() {
	echo "services: {u: {image: lab/box, command: $1, stop_grace_period: 0s,
  deploy: {replicas: 2, update_config: {failure_action: rollback, monitor: 2s}}}}" >failing.yaml
	f up -d
}
check "a service that asks for a rollback" undone '[sleep, "999"]'
check "up -d reports the rollback of a missing command" has 'compose up: the update failed and was rolled back' undone '[nosuch]'
check "  down" f down

unnamed=$(d 1 volume create)
check "a service mounts a volume that the engine has named" \
	sb 1 service create -q --name user --mount "source=$unnamed,target=/v" lab/box
check "  and ends" sb 1 service rm user
check "volume rm" sb 1 volume rm "$unnamed"
check "  deletes it" not has "$unnamed" d 1 volume ls
check "  and its record" eventually 10 not has "$unnamed" sb 1 volume ls
cd / || exit 1
lab_end
