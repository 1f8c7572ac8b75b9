#!/bin/bash
# On a terminal, `up` asks before it ends its own route, and `rollback` before it skips a revision.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
lab_begin 1
IP=$("$LAB" ip 1)
SHOP=(compose -p shop -f "$LAB_TMP/shop.yaml")

# typed TEXT ARG...: a command on a terminal that stays open.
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
check "no answer confirms nothing" exits 1 typed '' up -d --rollback-on-failure
check "  the route serves again" eventually 20 is shop get
check "--wait fails" exits 1 c up --wait
check "  unless --yes confirms" c up --wait --yes
check "a rollback asks before it skips that failure" exits 1 typed $'n\n' rollback
check "  no changes nothing" has shop_admin sb 1 service ls
check "  yes continues" typed $'y\n' rollback
check "  the route serves again" eventually 20 is shop get
check "yes confirms the route's end" typed $'y\n' up -d --rollback-on-failure
check "  and the release stays" has shop_admin sb 1 service ls
lab_end
