#!/bin/bash
# A manager that has lost its majority keeps serving HTTPS, also through a restart of its daemon.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2

openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop.test \
	-addext subjectAltName=DNS:shop.test -keyout "$LAB_TMP/key" -out "$LAB_TMP/chain" 2>/dev/null
cat "$LAB_TMP/chain" "$LAB_TMP/key" >"$LAB_TMP/both"
https() {
	x 0 curl -sSf -m 9 --cacert "$LAB_TMP/chain" --resolve "shop.test:443:$("$LAB" ip "$1")" \
		https://shop.test/cgi-bin/who
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a second manager" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a certificate" sb 1 secret create shop "$LAB_TMP/both"
check "a route with it" sb 1 service create -q --name shop --constraint node.hostname==h1 \
	--label swarmbox.http.host=shop.test --label swarmbox.http.port=80 \
	--label swarmbox.http.certificate=shop lab/box
for i in 1 2; do check "host $i serves HTTPS" eventually 10 https $i; done
check "ss shows who listens" has '"swarmbox-lb"' x 1 ss -Hlntp 'sport = 443'

check "the other manager ends" sb_kill 2
check "  the first asks for its role" eventually 15 has 'not renewed yet' sb 1 logs
check "  and goes on serving" always 3 https 1
check "its own daemon crashes" sb_signal 1 KILL "$DAEMON"
# Start the daemon by hand below, because the helper `start` would wait for a leader.
check "  and is gone" eventually 5 is "" daemon 1
x 1 setsid -f "$SWARMBOX" manager >"$LAB_TMP/log" 2>&1
check "  the next one asks for its role" eventually 15 has 'not renewed yet' cat "$LAB_TMP/log"
check "  HTTPS goes on" always 3 https 1

check "the other manager returns" start 2
check "  and serves, too" eventually 20 https 2
check "a firewall drops its port 443" x 2 iptables -I INPUT -p tcp --dport 443 -j DROP
check "  health names it" eventually 30 has "at h2 it cannot reach lb's port 443" sb 1 health
check "that node is demoted" sb 1 node demote h2
check "  it closes the port" eventually 20 is "" x 2 ss -Hlnt 'sport = 443'
check "  and may keep it closed" eventually 30 has 'All is well' sb 1 health
lab_end
