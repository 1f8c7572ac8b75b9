#!/bin/bash
# A command changes only what it names: edited files, other checkouts' owners, and rotated secrets.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

# inside CHECKOUT HOST ARG...: runs compose in that checkout on HOST. Host 0 stands for a laptop.
inside() {
	local socket=/proc/$PID/root/run/swarmbox/docker.sock
	x "$2" env -C "$LAB_TMP/$1" "PWD=$LAB_TMP/$1" "SWARMBOX_HOST=unix://$socket" \
		timeout 150 "$SWARMBOX" compose "${@:3}"
}
own() { x 1 env -C "$LAB_TMP/own" "PWD=$LAB_TMP/own" timeout 150 "$SWARMBOX" compose "$@"; }
other() { x 1 env -C "$LAB_TMP/other" "PWD=$LAB_TMP/other" timeout 150 "$SWARMBOX" compose "$@"; }
laptop() { inside laptop 0 "$@"; }
quietly() { "$@" 2>/dev/null; }
rights() { own exec -T "$1" stat -c '%u %a' "${@:2}"; }
tasks() { sb 1 service ps -q -f desired-state=running "$@"; }
# keeps SERVICES COMMAND...: the command succeeds, and these services have the same tasks after it.
keeps() {
	local names before
	read -ra names <<<"$1"
	before=$(tasks "${names[@]}") && "${@:2}" && always 1 is "$before" tasks "${names[@]}"
}
ALL="shop_db shop_web"
PID=$("$LAB" pid 1)

mkdir -p "$LAB_TMP/own/conf" && cd "$LAB_TMP" || exit 1
cat >own/compose.yaml <<'END'
name: shop
services:
  db: &app
    image: lab/box
    restart: always
    stop_grace_period: 0s
    volumes: ["./conf:/conf:ro"]
    secrets: [pw]
    configs: [{source: motd, mode: "${MODE:-0444}"}]
    environment: {A: "${A:-1}"}
  web: {<<: *app, depends_on: [db]}
secrets: {pw: {file: pw}}
configs: {motd: {file: motd}}
END
echo one | tee own/conf/app.ini own/motd >own/pw
chmod 755 own/conf && chmod 644 own/conf/app.ini own/pw
for name in other laptop; do cp -a own $name && chown -R 501 $name && chmod -R g+w $name; done

check "a swarm" sb 1 init
check "  with the project" own up -d || lab_end
check "an unchanged up restarts nothing" keeps "$ALL" own up -d
check "nor does a laptop's owner or umask" keeps "$ALL" laptop up -d
check "nor another checkout's" keeps "$ALL" has 'db keeps the deployed owner and mode of /conf' other up -d
chmod 600 own/pw
check "a chmod in the project's own checkout" own up -d
check "  counts" is "0 600" rights db /run/secrets/pw
echo A=2 | tee own/.env laptop/.env >other/.env
check "another checkout changes a variable" other up -d
check "  says so no further time" not has 'keeps the deployed' other up -d
check "  but no owner" is "0 600" rights db /run/secrets/pw
check "  also at its next up" keeps "$ALL" other up -d
chmod +x laptop/conf/app.ini
echo MODE=0400 >>laptop/.env
check "the executable bit and an explicit mode" laptop up -d
check "  count" is $'0 755\n0 400' rights db /conf/app.ini /motd

echo two | tee laptop/conf/app.ini laptop/motd >laptop/pw
check "up of one service leaves the other" keeps shop_db laptop up -d --no-deps web
check "  with its files" is $'one\none\none' own exec -T db cat /conf/app.ini /motd /run/secrets/pw
check "  beside the new ones" is $'two\ntwo\ntwo' own exec -T web cat /conf/app.ini /motd /run/secrets/pw
check "health names the replaced secret" has 'shop_db still has the former content of secret shop_pw' sb 1 health
check "restart from an outdated checkout warns" \
	has 'warning: web keeps its version of pw.*an earlier version' other restart web
check "  and brings no replaced secret back" is two own exec -T web cat /run/secrets/pw
check "a service with the checkout's files gets no warning" not has warning laptop restart web
echo one | tee laptop/conf/app.ini laptop/motd >laptop/pw
check "undoing the edit leaves that service, too" keeps shop_db laptop up -d
check "  and reaches the other" is one own exec -T web cat /conf/app.ini

echo draft | tee laptop/conf/app.ini laptop/conf/new >laptop/motd
check "run has the edited files, and replaces no service" keeps "$ALL" \
	is $'draft\ndraft\ndraft' quietly laptop run -q --rm -T web cat /conf/app.ini /conf/new /motd
check "  whose files stay" is one own exec -T db cat /conf/app.ini
echo A=3 >>laptop/.env
check "a dependency with new settings stays as it is deployed" keeps "$ALL" \
	has 'warning: db differs from the files' laptop run --rm -T web true
check "up" laptop up -d
check "  gives it the new files" is draft own exec -T db cat /conf/new

echo rotated >new
check "a rotation" sb 1 secret rotate -q shop_pw "$LAB_TMP/new"
check "  outlasts up" keeps "$ALL" has 'shop_pw.*keeps its rotated data' laptop up -d
check "  and reaches run" is rotated laptop run -q --rm -T web cat /run/secrets/pw
check "  and is no stale copy" not has warning laptop restart web
check "  and shows no hash" not has Superseded sb 1 secret inspect shop_pw
echo three >laptop/pw
check "a changed file" laptop up -d
check "  ends it" is three own exec -T db cat /run/secrets/pw
check "down" laptop down

chmod 600 laptop/pw && chmod 700 laptop/conf
sed -i 's/^    restart: always/&\n    user: "1000"/' laptop/compose.yaml
check "a first up of a laptop's private files" laptop up -d
check "  lets the service's user read them" is $'three\ndraft' own exec -T db cat /run/secrets/pw /conf/new
check "  and nobody else" is "1000 600" rights db /run/secrets/pw
check "  and the next up restarts nothing" keeps "$ALL" laptop up -d

sed -i 's,lab/box,127.0.0.1:1/box:file,' laptop/compose.yaml
d 1 tag lab/box 127.0.0.1:1/box:file
check "an image of a registry that is down" laptop up -d
check "  which the manager then loses" d 1 rmi 127.0.0.1:1/box:file
check "  stays at the next up" keeps "$ALL" laptop up -d
check "an update by hand" sb 1 service update -q --no-resolve-image --image lab/box shop_web
check "  does not pass for the file's image" fails 'cannot pull 127.0.0.1:1/box:file' \
	laptop --progress quiet up -d --quiet-pull
d 1 tag lab/box 127.0.0.1:1/box:file
check "  and up returns to that once it can" laptop up -d
check "  as the list shows" has 'shop_web .*box:file' sb 1 service ls
cd / || exit 1
lab_end
