#!/bin/bash
# On a terminal, `up` asks before it takes a route's port, and only a yes continues. A rollback asks nothing.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
lab_begin 1
IP=$("$LAB" ip 1)
SHOP=(compose -p shop -f "$LAB_TMP/shop.yaml")

# typed TEXT ARG...: runs a command on a terminal that stays open, and types TEXT there.
typed() {
	x 1 python3 -c 'import os, pty, sys
typed, keys = os.pipe()
os.write(keys, sys.argv[1].encode())
os.dup2(typed, 0)
sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[2:])))' "$1" "$SWARMBOX" "${SHOP[@]}" "${@:2}"
}
c() { sb 1 "${SHOP[@]}" "$@" </dev/null; }
get() { x 0 curl -fsS -m 5 -H "Host: shop.test" "$IP/"; }

cat >"$LAB_TMP/shop.yaml" <<'END'
services:
  web:
    image: lab/box
    command: [sh, -c, 'echo shop >/www/index.html; exec httpd -f -p 80 -h /www']
    labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 80}
END
check "a swarm of one" sb 1 init
check "the shop starts" c up --wait
echo '  admin: {image: lab/box, ports: ["80:80"], stop_grace_period: 1s}' >>"$LAB_TMP/shop.yaml"
check "no answer is a no" exits 1 typed '' up -d --rollback-on-failure
check "  which changes nothing" not has shop_admin sb 1 service ls
check "yes confirms the route's end" typed $'y\n' up -d --rollback-on-failure
check "  and the release stays" has shop_admin sb 1 service ls
check "a rollback" c rollback
check "  brings the route back" eventually 20 is shop get

sed -i 's/"80:80"/{published: 80, target: 80, mode: host}/' "$LAB_TMP/shop.yaml"
check "in host mode, --wait fails" exits 1 c up --wait
check "  unless --yes confirms" c up --wait --yes
check "a rollback skips that failure without a question" has 'the rollback skips revision' typed $'n\n' rollback
check "  the route serves again" eventually 20 is shop get

echo 'services: {web: {image: lab/box, ports: ["80:80"], stop_grace_period: 1s}}' >"$LAB_TMP/greedy.yaml"
SHOP=(compose -p greedy -f "$LAB_TMP/greedy.yaml")
piped() { echo y | sb 1 "${SHOP[@]}" "$@"; }
has_taken_port() { has greedy_web sb 1 service ls && c down; }
check "another project's up names the route" has 'web takes port 80 from the route of shop_web \(shop.test\)' \
	typed $'n\n' up -d
check "  an empty line is a no" exits 1 typed $'\n' up -d
check "  so is another word" exits 1 typed $'yesterday\n' up -d
check "  and the end of the input" exits 1 typed $'\4' up -d
check "  a script's input is no answer" exits 1 piped up -d
check "  nothing has changed" not has greedy sb 1 network ls
check "  and the route serves" is shop get
check "yes continues" typed $'yes\n' up -d
check "  down" has_taken_port
check "--yes continues" typed $'n\n' up -d --yes
check "  down" has_taken_port
lab_end
