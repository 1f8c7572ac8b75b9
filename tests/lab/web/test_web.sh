#!/bin/bash
# The web page's port without a browser: logins and attacks on them, metrics, the catalog, alerts,
# `top` and `events`.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
site=https://$("$LAB" ip 1):2378
tools=$LAB_TREE/tests/lab/web

ask() { x 0 curl -sS -m $((30 + PATIENCE_S)) --cacert "$LAB_TMP/ca.pem" "$site$1" "${@:2}"; }
status() { "$@" -o /dev/null -w '%{http_code}'; }
# browser NAME PATH [ARG...]: a request of this person's browser.
browser() {
	ask "$2" -b "$LAB_TMP/$1" -c "$LAB_TMP/$1" -H "Origin: $site" -H "X-Key: $(printf %32s "$1" | tr ' ' 0)" "${@:3}"
}
log_in() { browser "$1" /session -X POST -o /dev/null && status browser "$1" /login -X POST -H "X-Link: ${2#*=}"; }
program() { ask "$@" -H "Authorization: Bearer $secret"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
sb 1 swarm ca >"$LAB_TMP/ca.pem"
check "the page is off at first" fails "swarm update --web" sb 1 web
x 1 python3 "$tools/hook.py" "$LAB_TMP/hook" 2>/dev/null & disown
check "it is turned on" sb 1 swarm update --web --notify http://127.0.0.1:8099/hook
check "  at the loopback address" has '^https://127.0.0.1:2378/#login=[0-9a-f]{32}$' sb 1 web
check "  only" exits 7 ask /
check "a wrong address is refused" fails "IP address and a port" sb 1 swarm update --web-addr 2378
check "another address" sb 1 swarm update --web-addr 0.0.0.0:2378
check "  has the page, with a certificate of the swarm" eventually 10 has '<title>' ask / --compressed
check "  which no site may frame" has "frame-ancestors 'none'" ask / -D - -o /dev/null
check "a service that cannot run" sb 1 service create -d --name nowhere --constraint node.hostname==h9 \
	--label swarmbox.alert-after=0s lab/box
check "a network" sb 1 network create -d overlay back
check "a service" sb 1 service create -q --name web --network back -p 8080:80 -e PASSWORD=hush \
	--constraint node.hostname==h2 lab/box sh -c 'while sleep 1; do nslookup web; done'

link=$(sb 1 web --name ann)
check "a link opens a session" is 200 log_in ann "$link"
check "  once" is 401 log_in thief "$link"
check "the view has the nodes' load" eventually 15 has '"name":"h2".*"load":\[\[' browser ann /swarm/view
check "  and no environment" not has hush browser ann '/swarm/view?tasks=1' --fail
check "the cookie alone opens nothing" is 401 status ask /swarm/view -b "$LAB_TMP/ann"
check "the session does not open Docker's API" is 403 status browser ann /containers/json
check "DNS rebinding is refused" is 403 status ask / -H "Host: evil.example:2378"
check "a read-only link" is 200 log_in bob "$(sb 1 web --read-only --name bob)"
check "  allows no change" is 403 status browser bob '/swarm/act/web?do=scale&replicas=0' -X POST
browser bob '/swarm/view?follow=1' -N -m 300 >"$LAB_TMP/stream" 2>&1 &
check "  but the stream" eventually 10 grep -q '"type":"ready"' "$LAB_TMP/stream"
check "a flood of logins and idle connections is refused, and others are served" \
	x 0 python3 "$tools/flood.py" "$("$LAB" ip 1)"

secret=$(sb 1 web token shop)
waits() {
	index=$(program /v1/health/service/web -D - | sed -n 's/^X-Consul-Index: \([0-9]*\).*/\1/p')
	has "timed out" program "/v1/health/service/web?index=$index" -m 0.5
}
check "a blocking query waits" eventually 20 waits
program "/v1/health/service/web?index=$index" >"$LAB_TMP/catalog" &
check "an operator scales" is 200 status browser ann '/swarm/act/web?do=scale&replicas=2' -X POST
check "  the log names who" has "audit: login ann: service update web: done: replicas" sb 1 logs
check "  the stream shows it" eventually 30 grep -q '"running":2' "$LAB_TMP/stream"
check "  the blocking query ends" eventually 10 grep -q '"Address":"10\.[0-9.]*","Port":80' "$LAB_TMP/catalog"
check "one login cannot take all views" has "too many requests" \
	browser bob '/swarm/view?follow=[1-9]' --parallel --parallel-immediate --fail-early --fail-with-body
check "a login is removed" sb 1 web rm bob
check "  which ends its stream" eventually 10 grep -q 'curl:' "$LAB_TMP/stream"

check "metrics need a token" is 401 status ask /metrics
check "the swarm's metrics" has '^swarm_service_replicas_running\{service="web",stack=""\} 2$' program '/metrics?x=1'
check "a worker's, through the manager" has '^container_last_seen.*service_name="web"' program /nodes/h2/metrics
check "  with those of dns" eventually 10 has '^swarmbox_dns_requests_total\{service="web"\} [1-9]' program /nodes/h2/metrics

check "health names the problem" has '^critical +service nowhere runs 0 of 1 replicas: no suitable node' sb 1 health
check "top shows it" has '^nowhere +0/1' sb 1 top
check "top follows the keys" x 1 python3 "$tools/keys.py" "$SWARMBOX"
check "events" has 'service +update +web +replicas=1->2' sb 1 events --since 1h --until 0s
check "the web hook gets the alert" eventually 30 grep -q 'critical: service nowhere' "$LAB_TMP/hook"
check "the page is turned off" sb 1 swarm update --web=false --notify ''
check "  at once" eventually 5 exits 7 ask /
lab_end
