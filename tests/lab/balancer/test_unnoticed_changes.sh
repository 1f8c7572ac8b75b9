#!/bin/bash
# With default settings, visitors of a single replica with a volume notice no release, restart, rollback or move,
# through its node and another one. A stopped project shows its maintenance page at once.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/balancer/visitors.sh
. "$LAB_TREE/tests/lab/balancer/visitors.sh"
lab_begin 2
cd "$LAB_TMP" || exit 1

shop() { sb 1 compose -p shop -f "$LAB_TMP/compose.yaml" "$@"; }
release() { VERSION=$1 shop up -d "${@:2}"; }
# ask I ARG...: sends a request through host I. If lb held the request, curl would time out.
ask() { x 0 curl -sSi -m 20 -H 'Host: shop.test' "http://$("$LAB" ip "$1")" "${@:2}"; }
stored_posts() { shop exec -T web cat /data/posts | sort; }

# unnoticed NAME VERSION CMD...: no request fails during CMD, and the site then serves VERSION.
unnoticed() {
	check "$1" visited 1,2 '1 2' "${@:3}"
	check "  fails no request" has '^[1-9][0-9]+ 0 ' cat visits
	echo "time  requests, failures, and the longest delay and gap in ms: $(tail -1 visits)"
	check "  and ends with $2" is "$2" site_version 2
}

write_slow_site compose.yaml
echo '    labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 8000}' >>compose.yaml
check "init" sb 1 init --traefik-labels follow --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "the first release" release v1 --wait || lab_end
for i in 1 2; do check "  answers through host $i" eventually 10 is v1 site_version $i; done

unnoticed "a release" v2 release v2 --wait
unnoticed "a restart" v2 shop restart
unnoticed "a rollback" v1 shop rollback
unnoticed "a move" v1 shop move h2
check "  to the worker" is 1 running 2
unnoticed "a release with a timeout for the stop" v3 release v3 --wait --timeout 5
check "each POST has arrived, and only once" is "$(sort posts)" stored_posts

check "an export" sb 1 volume export shop_data "$LAB_TMP/data.tar"
unnoticed "an import" v3 sb 1 volume import shop_data "$LAB_TMP/data.tar"
check "a crash" x 2 kill -9 "$(d 2 inspect -f '{{.State.Pid}}' "$(d 2 ps -q)")"
check "  lets the next request wait" is v3 site_version 1

check "a stop" shop stop
for i in 1 2; do check "  gives 503 at once through host $i" has '^503 Service Unavailable \(no_backend\)' ask $i; done
check "  and a page to browsers" has '<h1>Service Unavailable</h1>' ask 2 -H 'Accept: text/html'
echo 'Closed for maintenance ({{status}})' >page.html
check "a config" sb 1 config create maintenance "$LAB_TMP/page.html"
check "  as the page of all routes" sb 1 swarm update --route-defaults error-page=maintenance
for i in 1 2; do check "  is shown by host $i" eventually 10 has '^Closed for maintenance \(503\)' ask $i; done
check "  with the status" has '^HTTP/1.1 503 ' ask 2
check "  and Retry-After" has '^Retry-After: [0-9]+' ask 2
echo 'Back at noon' >page.html
check "a new content" sb 1 config rotate maintenance "$LAB_TMP/page.html"
check "  reaches the worker" eventually 10 has '^Back at noon' ask 2

sed -i 's/^configs: {/&oops: {content: Our own page}, /; s/^    configs: \[/&oops, /
	s/^    labels: {/&swarmbox.http.error-page: shop_oops, /' compose.yaml
check "a start with the project's own page" release v3 --wait
check "  and a stop" shop stop
for i in 1 2; do check "  shows that page at host $i" eventually 10 has '^Our own page' ask $i; done
check "down" shop down

# A stack replaces its task for each change, and its route comes from Traefik's labels.
write_slow_site stack.yaml
cat >>stack.yaml <<-'END'
	    deploy:
	      labels:
	        traefik.enable: "true"
	        traefik.http.routers.shop.rule: Host(`shop.test`)
	        traefik.http.services.shop.loadbalancer.server.port: 8000
END
deploy() { VERSION=$1 sb 1 stack deploy --detach=false -c "$LAB_TMP/stack.yaml" site; }
check "a stack" deploy v1
unnoticed "its release" v2 deploy v2
check "no replicas" sb 1 service scale site_web=0
check "  give the page at once" has '^Back at noon' ask 2
lab_end
