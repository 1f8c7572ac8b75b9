#!/bin/bash
# A release passes its health check, and answers with 500: `health` and the web hook name it, from the
# counters of the real lb on two nodes.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 2
cd "$LAB_TMP" || exit 1
ALERT_AFTER_S=20

compose() { sb 1 compose -f "$LAB_TMP/compose.yml" -p shop "$@"; }
health() { sb 1 health || :; }
posted() { grep -q "\"$1\":\[{[^]]*\"rule\":\"route_errors\".*$2" hook; }
status_at() { x "$1" curl -s -m 5 -o /dev/null -w '%{http_code}' -H 'Host: shop.test' http://127.0.0.1/cgi-bin/page; }
errors_named() { health | sed -n 's/^warning .* with errors: \([0-9]*\) of .*/\1/p'; }
has_more_errors() { [ "$(errors_named)" -gt "$1" ]; }
lb_of() { x "$1" ss -Hlntp 'sport = :80' | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u; }
browse() {
	until [ -e stop ]; do
		status_at "$1" >/dev/null
		lab_pause 0.5
	done
}

# release STATUS: deploys a site whose page has this HTTP status.
release() {
	cat >compose.yml <<-END
		services:
		  web:
		    image: lab/box
		    init: true
		    command: [sh, -c, 'mkdir -p /www/cgi-bin; cp /page /www/cgi-bin; chmod +x /www/cgi-bin/page; exec httpd -f -h /www']
		    configs: [page]
		    healthcheck: {test: "pidof httpd", interval: 1s}
		    deploy:
		      update_config: {order: start-first}
		      labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 80, swarmbox.alert-after: ${ALERT_AFTER_S}s}
		configs:
		  page: {content: "#!/bin/sh\necho Status: $1; echo\n"}
	END
	compose up -d --rollback-on-failure
}

x 1 python3 "$LAB_TREE/tests/lab/web/hook.py" "$LAB_TMP/hook" 2>/dev/null & disown
check "init" sb 1 init --advertise-addr "$(address 1)" --notify http://127.0.0.1:8099/
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a release that works" release '200 OK' || lab_end
for i in 1 2; do check "  at host $i" eventually 10 is 200 status_at $i; done
browse 1 & first=$!
browse 2 & second=$!
check "  is well" eventually 10 has '^All is well' sb 1 health

(until [ -e stop ] || [ "$(status_at 1)" = 500 ]; do lab_pause; done; echo "$EPOCHSECONDS" >began) &
check "a release whose pages give 500 succeeds" release '500 Internal Server Error'
check "  the web hook names it" eventually $((ALERT_AFTER_S + 15)) posted new 'began with revision 2 of shop'
goal "seconds from the first error to the alert" $((EPOCHSECONDS - $(cat began))) $((ALERT_AFTER_S + 15))
check "  and so does health" has '^warning +the route shop.test of service shop_web answers with errors: .* To undo it: swarmbox compose -p shop rollback$' health
health
check "  nothing is rolled back" is 500 status_at 2

errors=$(errors_named)
for i in 1 2; do check "lb is killed at host $i" x $i kill -9 "$(lb_of $i)"; done
check "  the errors are counted on" eventually 20 has_more_errors $((errors + 40))
check "  and the alert has stayed open" not posted resolved ''

check "the way back" compose rollback
check "  ends the alert" eventually 30 posted resolved ''
check "  and all is well" eventually 10 has '^All is well' sb 1 health
check "a user stops the service" compose stop
check "  lb answers with 503" eventually 10 is 503 status_at 2
check "  which is no fault" always $((ALERT_AFTER_S + 10)) not has 'with errors' health
touch stop
wait $first $second
lab_end
