#!/bin/bash
# The audit log records the author for each way of accessing the swarm, and a person's access can be
# revoked.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 2
# shellcheck source=tests/lab/team.sh
. "$here/../team.sh"
# shellcheck source=tests/lab/unit_rights.sh
. "$here/../unit_rights.sh"
cd "$LAB_TMP" || exit 1

# The user "daemon" may use the socket, and has a copy of the program.
colleague() {
	x 2 setpriv --reuid daemon --regid "$(x 2 stat -c %g /run/swarmbox/docker.sock)" --clear-groups \
		/run/copy/swarmbox "$@"
}
at_socket() { x 2 curl -sS --path-as-is --unix-socket /run/swarmbox/docker.sock "http://swarm$1" "${@:2}"; }
last() { entries 1 -n 1; }
make_certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
		-keyout "$1.key" -out "$1.pem" "${@:2}" 2>/dev/null
}
issue() { make_certificate "$1" -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false "${@:2}"; }
as_carol() { x 0 curl -fsS --cacert ca.pem --cert carol.pem --key carol.key "https://$("$LAB" ip 2):2376$1" "${@:2}"; }

make_certificate ca
issue server -addext "subjectAltName=IP:$("$LAB" ip 2)"
issue carol
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a second manager joins, with a port for clients and the unit's rights" as_unit 2 join \
	--advertise-addr "$(address 2)" --token "$(token 1 manager)" \
	--host tcp://0.0.0.0:2376 --tlscacert "$PWD/ca.pem" --tlscert "$PWD/server.pem" --tlskey "$PWD/server.key" \
	"$(address 1)"
check "  which has an entry" has '^node\|[a-z0-9]+\|\|node join\|h2$' entries 2
check "  after that of its token" has '^user\|root@h1\|\|swarm join-token\|$' entries 2
x 2 install -D -m 755 "$SWARMBOX" /run/copy/swarmbox
check "the page" open_page
mkdir shop
cat >shop/compose.yaml <<'END'
services:
  db:
    image: lab/box
    restart: always
    stop_grace_period: 0s
    environment: [PASSWORD=hush]
    volumes: ["rows:/rows"]
    labels: {swarmbox.backup.dump: "dump --password=hush"}
    deploy:
      labels: {swarmbox.backup.load: "load --password=hush"}
      placement: {constraints: [node.hostname==h2]}
volumes: {rows: {}}
END
chmod a+rx "$LAB_TMP"

check "a colleague deploys at the follower" colleague compose -f "$PWD/shop/compose.yaml" up -d --wait
check "  as the socket's user" has '^user\|daemon@h2\|\|stack deploy\|shop$' entries 1
sed 's/PASSWORD=hush/PASSWORD=hush2/' shop/compose.yaml >shop/next.yaml
check "a dry run names a changed variable" has '^  environment.PASSWORD: .* -> \(hidden\)$' sb 1 compose -f "$PWD/shop/next.yaml" --dry-run up
check "  without its values" not has hush sb 1 compose -f "$PWD/shop/next.yaml" --dry-run up
check "a command in a task" colleague service exec shop_db echo hush
check "  has its entry" has '^user\|daemon@h2\|\|exec\|shop_db\.1\.' last
check "Docker's client runs a command on another host" api 1 exec shop-db-1 echo hush
check "  which has an entry" eventually 5 has '^user\|root@h1\|\|exec\|shop_db\.1\.' last
check "  and on its own host, by the container's id" api 2 exec "$(d 2 ps -q --filter name=shop)" echo hush
check "  likewise" eventually 5 has '^user\|root@h2\|\|exec\|shop_db\.1\.' last
name=$(d 2 ps --format '{{.Names}}' --filter name=shop)
check "  and by its name in the engine" api 2 top "$name"
check "  where looking leaves no entry" is 3 eval "entries 1 -f action=exec | wc -l"
check "  but a command does" api 2 exec "$name" true
check "  once" eventually 5 is 4 eval "entries 1 -f action=exec | wc -l"
check "  and a commit" api 2 commit "$name" copy
check "  too" eventually 5 has '^user\|root@h2\|\|container commit\|shop_db\.1\.' last
check "a container with the socket" d 2 run --rm -v /run/swarmbox:/run/swarmbox -v /run/copy:/copy lab/box \
	/copy/swarmbox swarm join-token -q worker
check "  is not taken for root" is 'container|container@h2||swarm join-token|' last
check "one among the host's processes" d 2 run --rm --pid host -v /run/swarmbox:/run/swarmbox -v /run/copy:/copy \
	lab/box /copy/swarmbox swarm join-token -q manager
check "  neither" is 'container|container@h2||swarm join-token|' last
check "it copies a file out" api 1 cp shop-db-1:/etc/hosts "$LAB_TMP/hosts"
check "  which has an entry" eventually 5 has '\|container copy out\|shop_db\.1\.' last
check "a prune of volumes" api 2 volume prune -f
check "  has an entry" eventually 5 is 'user|root@h2||volume prune|' last
check "a one-off command" sb 1 compose -p shop -f "$PWD/shop/compose.yaml" run --rm -T --no-deps db true
check "  is no deploy" has '\|compose run\|shop$' entries 1
check "a user's name with a dot" x 1 env SUDO_USER=ann.lee "$SWARMBOX" web
check "  is no admin" has ' ann_lee ' sb 1 web ls
check "a claimed name" x 1 env SWARMBOX_USER=$'alice\e[2J' "$SWARMBOX" volume export -q shop_rows "$PWD/rows.tar"
check "  stands beside the author, as text" has 'root@h1 \(claims to be alice\?\[2J\) +volume export +shop_rows' sb 1 audit
check "a client cannot choose its author" at_socket '/v1/../swarm/unlockkey?via=login&author=bob'
check "  by any spelling" is 'user|root@h2||swarm unlock-key|' last
check "  nor write entries" has 'not found' at_socket '/swarm/audit?do=exec' -X POST
check "a client with a certificate" as_carol '/services/shop_db/restart?via=user&author=root' -X POST
check "  has its name" is 'certificate|carol||service restart|shop_db' last
check "a backup of the state" sb 2 backup "$PWD/state.backup"
check "  has an entry" eventually 5 is 'user|root@h2||backup|' last
check "a refusal" fails "not found" colleague service rm none
check "  is only in the leader's log" has 'audit: user daemon@h2: service rm none: refused with status 404' sb 1 logs
check "  and not in the audit log" not has 'service rm\|none' entries 1
issue carol -subj '/O=dev.one.<bootstrap>'
check "a certificate of swarmbox machine" as_carol /services/shop_db/restart -X POST
check "  names its user" is 'certificate|dev.one||service restart|shop_db' last
check "each manager logs the entries" has 'audit: certificate carol: service restart shop_db: accepted' sb 2 logs
check "no entry has a value or an argument" not has hush sb 1 audit --format json
check "  nor does the log" not has hush sb 1 logs

check "a colleague's link has the colleague's name" is 200 log_in dana \
	"$(colleague web --stack shop --expires 30d | tr -d '\n')"
check "  and outlasts the browser" eventually 5 has '^Set-Cookie: .*Max-Age=259[0-9]{4};' browser dana /session -X POST -D -
check "  the commands of dumps are hidden" not has hush browser dana /swarm/view --fail
check "  a service's name with a NUL stops nothing" is 400 \
	status browser dana '/swarm/projects/shop/compose?do=stop&service=db%00x' -X POST
check "  it stops the project as Compose does" has Stopped browser dana '/swarm/projects/shop/compose?do=stop' -X POST
check "  in its own name" is 'login|daemon||service stop|shop_db' last
check "  a service that the project lacks is refused" has 'message.*none' \
	browser dana '/swarm/projects/shop/compose?do=start&service=none' -X POST
check "  it cannot drain a node" is 403 status browser dana '/swarm/act/h2?do=drain' -X POST
check "  which the log tells" has 'audit: login daemon: node update h2: refused with status 403' sb 1 logs
metrics=$(colleague web token --expires 2d prometheus)
ci=$(colleague web token --stack shop ci)
own=$(sb 1 web token grafana)
check "tokens show their maker" has 'prometheus +program +token +20\S+ +daemon@h2 +never$' sb 1 web ls
check "a token is used" eventually 5 is 200 status program "$metrics" /metrics
check "  which the list shows" eventually 5 has 'prometheus .* daemon@h2 +20\S+Z$' sb 1 web ls
check "  and health, as it expires soon" has '^notice +the token prometheus is in use, and expires' sb 1 health
check "a deploy token releases" is 200 status program "$ci" '/swarm/stacks/shop/rollback?to=1&detach=1&author=x' -X POST
check "  in its own name" has '^token\|ci\|\|stack rollback\|shop$' entries 1 -f via=token
check "the project starts again" has Started browser dana '/swarm/projects/shop/compose?do=start' -X POST
browser dana "/tasks/$(sb 1 service ps -q -f desired-state=running shop_db)/exec" -N -m 300 \
	-d '{"Cmd":["sh"],"Tty":true,"AttachStdin":true,"AttachStdout":true}' >shell 2>&1 &
check "a shell is open" eventually 10 grep -q Stream shell
check "  and runs a loop" browser dana "/swarm/exec/$(sed -n 's/^{"ID":"\([a-z0-9]*\)".*/\1/p' shell)" --fail \
	-d "{\"Data\":\"$(echo 'while :; do sleep 7; done' | base64)\"}"
check "  in the container" eventually 10 has 'sleep 7' d 2 top "$name"
browser dana '/swarm/view?follow=1' -N -m 300 >stream 2>&1 &
check "a page is open" eventually 10 grep -q '"type":"ready"' stream
check "one command revokes what the colleague has, and has made" is "ci daemon prometheus" \
	eval "sb 1 web revoke daemon --format '{{.Name}}' | sort | xargs"
check "  which ends the page" eventually 10 grep -q 'curl:' stream
check "  the shell's loop" eventually 10 not has 'sleep 7' d 2 top "$name"
check "  the shell" eventually 10 not has ' sh$' d 2 top "$name"
check "  and the tokens" is 401 status program "$ci" /swarm/stacks/shop/history
check "  but no other" is 200 status program "$own" /metrics

check "the project is removed with its data" colleague compose -p shop down -v
check "  and its entries stay" has '^user\|daemon@h2\|\|stack rm\|shop$' entries 1 -f stack=shop
check "  with that of the volume" has '^user\|daemon@h2\|\|volume rm\|shop_rows$' entries 1 -f stack=shop
check "a claimed name in the history" x 1 env SWARMBOX_USER=alice "$SWARMBOX" compose -f "$PWD/shop/compose.yaml" up -d --wait
check "  is marked, too" has 'alice \(claimed by root@h1\)' sb 1 stack history shop
check "a name beside a true claim" at_socket '/swarm/stacks/shop/images?image=lab/box:2&by=bob&force=1&detach=1' \
	-X POST -H 'X-Swarmbox-User: root' --fail
check "  likewise" has 'bob \(claimed by root@h2\)' sb 1 stack history shop
check "Docker's client removes a volume on its own host" eval \
	"sb 1 compose -p shop down && eventually 20 api 2 volume rm shop_rows"
check "  which has an entry" eventually 5 has '^user\|root@h2\|\|volume rm\|shop_rows$' last
check "a new root certificate warns of the tokens" has 'tokens stay valid' sb 1 swarm ca --rotate -q
sb_kill 2
check "without a leader, a key is still shown" eventually 20 has '^SWMTKN' token 1 worker
check "  and logged" has 'audit: user root@h1: swarm join-token: shown' eval "sb 1 logs | tail -n 5"
check "  and the audit log can be read" has 'stack rm' sb 1 audit
lab_end
