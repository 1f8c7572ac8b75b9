#!/bin/bash
# A newcomer at a terminal deploys, finds a crash's cause, rolls back, saves and restores. The commands come from the
# help and from the hints.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 1
mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
folder_start

# typed ARG...: runs swarmbox on a terminal that gets $KEYS, and prints what stays on the screen.
typed() {
	x 1 python3 "$LAB_TREE/tests/lab/manual/screen.py" "${KEYS:-}" "$SWARMBOX" "$@" >../screen
	local status=$?
	cat ../screen
	return "$status"
}
shown() { has "$1" cat ../screen; }
untimed() { sed -E 's/ +[0-9]+\.[0-9]s$//' ../screen; }
# from_help PURPOSE: runs the command that the help lists for this purpose.
from_help() {
	local words
	read -ra words < <(typed --help | sed -n "s|DESTINATION|$DESTINATION|; s/^  swarmbox \(.*\)  $1.*/\1/p") && typed "${words[@]}"
}
from_hint() {
	local words
	read -ra words < <(sed -n 's/^To undo.*: swarmbox //p' ../screen) && typed "${words[@]}"
}
other() { sb 1 compose -p blog -f blog.yaml "$@"; }

cat >compose.yaml <<'END'
services:
  db: {image: lab/box, stop_signal: KILL, volumes: ["db:/data"], labels: {swarmbox.backup.exclude: image}}
  web:
    image: lab/box
    command: [sh, -c, "${START:-echo serving}; exec httpd -f -h /www"]
    restart: always
    stop_signal: KILL
    depends_on: [db]
    ports: ["8080:80"]
    labels: {swarmbox.backup: "off"}
    deploy:
      labels:
        swarmbox.http.host: shop.test
        swarmbox.http.port: "80"
        swarmbox.http.api.listen: ":81"
        swarmbox.http.api.path: /cgi-bin
        swarmbox.http.api.port: "80"
volumes: {db: {}}
END
ip=$("$LAB" ip 1)
check "a swarm" from_help "Make this host"
check "  status knows that it lacks a service" has "^notice .*'swarmbox daemon install'" typed status
check "a deploy" from_help Deploy
check "  has a line for each service, the revision and the addresses" is " db   Healthy    1/1
 web  Healthy    1/1
shop is at revision 1
 web: http://$ip:81/cgi-bin
 web: http://shop.test
 web: $ip:8080" untimed
for at in 81 8080; do check "  which answer" eventually 10 x 0 curl -sf "$ip:$at/cgi-bin/who"; done
check "a script gets its usual lines" has '^ Container shop-web-1 Running' sb 1 compose up -d
check "  as does --progress plain" has '^Keeping service shop_web' typed compose --progress plain up -d
check "the revision succeeds" eventually 20 has '^1 .* succeeded' from_help "List its releases"

echo "START=echo Error: Cannot find module express; seq 60; exit 3" >.env
check "a crash" exits 1 from_help Deploy
check "  begins with its cause" is "web exited with status 3
web-1 | Error: Cannot find module express" sed -n 3,4p ../screen
check "  below the services" shown '^ web  Failed '
check "  in Compose's words" not grep -E 'shop_web|swarmbox (stack|service)|early termination' ../screen
check "  and health has the same advice" has 'swarmbox compose -p shop rollback' sb 1 health
check "a second try fails, too" exits 1 typed compose up --wait
check "  with the same hint" shown '^To undo the whole deploy: .* rollback'
check "a dry rollback names the change" has '^service web: changed' sb 1 compose --dry-run rollback
check "  and changes nothing" is $'1\n2' sb 1 compose history -q
check "the hint undoes the release" has 'rolled back to revision 1' from_hint
check "  the log's tail is the present container's" is 'web-1  | serving' sb 1 compose logs --tail 3 web
check "  as a terminal is told" eval 'typed compose logs --tail 3 web && shown "Omit --tail"'
check "  the whole log" typed compose logs web
check "  marks the other" shown '^web-1 \(replaced\) +\| Error'
check "  but not for scripts" has '^web-1 +\| Error' sb 1 compose logs web
check "  a second rollback leads to the history" fails "'swarmbox compose -p shop history'" sb 1 compose rollback
rm .env
check "a service's other name" fails 'did you mean shop_web' sb 1 service logs web
check "  and the reverse" fails 'did you mean web' sb 1 compose logs shop_web
check "a mistyped label" fails 'did you mean swarmbox.run.device' \
	sb 1 service create -d --no-resolve-image --container-label swarmbox.run.devcie=/dev/null lab/box
check "  config is silent on right labels" is '' sb 1 compose config -q
sed 's/http.host/htp.host/; s/backup.exclude/backup.exlude/' compose.yaml >typos.yaml
for meant in 'web: .*did you mean swarmbox.http.host' 'db: .*did you mean swarmbox.backup.exclude'; do
	check "  and names a wrong one" has "^warning: service $meant" sb 1 compose -f typos.yaml config -q
done
sed 's/http.host/http.hots/' compose.yaml >typos.yaml
check "  also of a route" has '^warning: service web: .*hots.*did you mean .*host' sb 1 compose -f typos.yaml config -q

check "restic's image" restic_image 1
check "some data" sb 1 compose exec -T db sh -c 'echo tea >/data/orders'
check "backups" from_help "Save to"
check "  one now" from_help "Save now"
check "  its files are those of the undone release" has '^warning: .*a rollback has undone' sb 1 offsite get --stack shop ../undone
check "  until the next up" sb 1 compose up --wait --yes
check "  and run" sb 1 offsite run
check "  have replaced them" not has 'rollback' sb 1 offsite get --stack shop ../good
check "  without the crash" eval '[ -s ../undone/.env ] && [ ! -e ../good/.env ] && cmp compose.yaml ../good/compose.yaml'
sed -i 's/echo serving/echo again/' compose.yaml
check "an edit" sb 1 compose up --wait
check "  is rolled back" sb 1 compose rollback
check "  and deployed again" sb 1 compose up --wait
check "  and saved" sb 1 offsite run
check "  without a word of the rollback" not has 'rollback' sb 1 offsite get --stack shop ../again
check "  with its files" cmp compose.yaml ../again/compose.yaml
for command in 'offsite restore db' 'offsite get db ../db' 'volume export db ../db.tar' 'volume move db h1'; do
	check "  '$command' gets the whole name" fails 'did you mean shop_db' eval "sb 1 $command"
done
check "  a mistake" sb 1 compose exec -T db rm /data/orders
check "  the restore" from_help Bring
check "  has the data" is tea sb 1 compose exec -T db cat /data/orders
check "'backup ls' says what it has made" has "file ./ls.*'swarmbox offsite ls'" typed backup ls
check "  and what that lacks" shown 'does not include volumes'
check "the page" sb 1 swarm update --web
check "  'web token ls' says what it has made" eventually 5 has "token named ls.*'swarmbox web ls'" sb 1 web token ls

# A bind that has another mount inside becomes a copy, even on this host. An empty folder is not
# copied to the nodes.
mkdir conf empty && echo 1 >conf/a
echo 'services: {app: {image: lab/box, stop_signal: KILL, volumes: ["./conf:/conf:ro", "v:/conf/v", "./empty:/e:ro"]}}
volumes: {v: {}}' >blog.yaml
check "a note appears when it becomes true" is 2 eval 'other up -d 2>&1 | grep -cE "gets a copy|is not copied to other nodes"'
echo 2 >conf/a
check "  and not at the next release" not has 'gets a copy|is not copied to other nodes' other up -d
echo 'services: {app: {image: "lab/box:${TAG:-latest}", command: [sh, -c, "${RUN:-sleep 999}"], restart: always, stop_signal: KILL,
  healthcheck: {test: "${TEST:-true}", interval: 1s, retries: 999}, deploy: {replicas: 2, update_config: {order: start-first}}},
  a: {image: lab/box, scale: 0, volumes: ["./conf:/conf:ro"]}}' >blog.yaml
check "another image" d 1 tag lab/box lab/box:next
RUN='sleep 998' check "three replicas" other up --wait --scale app=3
check "  get a release" other up --wait --scale app=3 --yes
check "two replicas" other up --wait
mkdir ../second && cp -r blog.yaml conf ../second
TAG=next RUN='exit 3' check "  get a crash from a second checkout" exits 1 sb 1 compose -p blog -f ../second/blog.yaml up --wait
check "  which the history names first" has '  app: [^;]*Args.*; another checkout' eval 'other history --no-trunc | grep failed'
check "  and ps --all shows beside them" eventually 10 has '^blog-app-[12] .* restarts' other ps --all
check "  images names the release that a container has" has '^blog-app-[12] +lab/box +latest' other images
TEST=false check "Ctrl-C is no success" exits 130 \
	x 1 timeout --preserve-status -s INT 5 "$SWARMBOX" compose -p blog -f blog.yaml up --wait --yes
check "rm names all replicas that are left" has '^Going to remove blog-app-1, blog-app-2$' other rm -sf app
check "down" other down
check "  is in the audit log" has 'stack rm +blog' sb 1 audit -f action=down

KEYS=$'n\n' check "stack deploy over a project asks" exits 1 typed stack deploy --resolve-image never -c compose.yaml shop
check "  after a warning" shown "shop is a Compose project.*'swarmbox compose up'"
KEYS=$'n\n' check "  so does stack up" exits 1 typed stack up --resolve-image never -c compose.yaml shop
check "  a script is refused" exits 1 sb 1 stack deploy -d --resolve-image never -c compose.yaml shop
check "  and the project stays" is shop sb 1 compose ls -q
check "  --yes goes on" has '^Updating service shop_web' sb 1 stack deploy -d --yes --resolve-image never -c compose.yaml shop
check "  a stack gets no warning" not has 'Compose project' sb 1 stack deploy -d --resolve-image never -c compose.yaml shop
lab_end
