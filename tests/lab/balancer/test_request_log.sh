#!/bin/bash
# The request log on two nodes: what is kept, a flood, a full disk, a reboot, an older node, and
# `compose destroy` while a node is away.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
OLD=$(readlink -f "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
lab_begin 2
KEPT=/var/lib/swarmbox/requests

cat >"$LAB_TMP/shop.yaml" <<'Y'
services:
  web:
    image: lab/box
    stop_signal: SIGKILL
    labels: {swarmbox.http.host: shop.test, swarmbox.http.port: 80, swarmbox.http.access-log: "${LOG:-off}"}
    deploy: {placement: {constraints: [node.hostname==h1]}}
    command:
      - sh
      - -c
      - |
        mkdir -p /site/cgi-bin && cd /site && echo fine >index.html
        printf '#!/bin/sh\nsleep 2; echo; echo late\n' >cgi-bin/slow
        printf '#!/bin/sh\necho; echo first; sleep 2; echo last\n' >cgi-bin/stream
        printf '#!/bin/sh\necho Status: 500 Broken; echo\n' >cgi-bin/broken
        chmod +x cgi-bin/* && sleep 3 && exec httpd -f
Y
compose() { sb 1 compose -p shop -f "$LAB_TMP/shop.yaml" "$@"; }
visit() { x 0 curl -s -m 60 -H 'Host: shop.test' "http://$("$LAB" ip "$1")$2" "${@:3}"; }
kept() { compose logs --requests --format json "$@" | jq -r '"\(.node):\(.target)"' | xargs; }
counted() { compose logs --requests --format json | jq -s 'map(.dropped // 1) | add'; }
files() { x "$1" sh -c "ls $KEPT 2>/dev/null | wc -l"; }
metrics() { x 1 curl -fsS --unix-socket /run/swarmbox/docker.sock http://swarm/nodes/h2/metrics | grep swarmbox_lb_; }
traffic() { x 1 curl -fsS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/traffic; }
restart_worker() { sb_kill 2 TERM && x 2 "$1" worker --foreground=false; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a site" compose up -d --wait
for i in 1 2; do check "  answers through h$i" eventually 20 is fine visit $i /; done
since=$(date +%s.%N)
check "a long stream" has last visit 1 /cgi-bin/stream
check "a slow request" is late visit 2 '/cgi-bin/slow?token=hush'
check "an error" visit 1 /cgi-bin/broken/1 -A $'evil\x9b2J\t"'
check "a good request" is fine visit 2 /
check "another error" visit 2 /cgi-bin/broken/2
THREE="h2:/cgi-bin/slow h1:/cgi-bin/broken/1 h2:/cgi-bin/broken/2"
check "only the slow and failed ones are kept, in order" eventually 5 is "$THREE" kept --since "$since"
until=$(date +%s.%N)
check "  --tail counts all nodes together" is h2:/cgi-bin/broken/2 kept --tail 1
check "  the text has the cause" has ' h2 shop_web 200 +2[0-9]{3}ms GET shop.test/cgi-bin/slow backend=' \
	sb 1 service logs --requests shop_web
check "  and no control character" has 'agent="evil%9B2J%09%22"$' compose logs --requests
check "  no query is on the disk" exits 1 x 2 grep -r hush $KEPT
check "lb top shows the slow request" has '^shop_web +1/1 up +0 +0 +[0-9]{3,} .* [1-9]$' sb 2 lb top --no-stream
check "so does the histogram" has '_bucket\{route="shop_web",le="\+Inf"\} [1-9]' metrics
if command -v promtool >/dev/null; then
	check "  which Prometheus accepts" eval 'metrics | promtool check metrics'
else
	unavailable "Prometheus accepts it" "needs promtool"
fi
check "and the API" eventually 15 has '"missing":\[\].*"route":"shop_web".*"p95_ms":2500' traffic

x 1 timeout 300 "$SWARMBOX" compose -p shop logs --requests -f --tail 1 >"$LAB_TMP/followed" 2>&1 &
check "a followed log begins with the past" eventually 10 has broken/2 cat "$LAB_TMP/followed"
check "the worker restarts" restart_worker "$SWARMBOX"
check "  and gets an error" eventually 10 visit 2 /cgi-bin/broken/3
check "  which the followed log shows" eventually 20 has broken/3 cat "$LAB_TMP/followed"
check "  and nothing twice" is 2 grep -c broken "$LAB_TMP/followed"
sb_signal 1 TERM 'logs --requests'

check "a restart" compose restart
check "  holds a request" is fine visit 2 /index.html
check "  and the log says so" eventually 5 has ' 200 .*/index.html held=[0-9]{4}ms' compose logs --requests

before=$(counted)
check "a flood of errors" visit 1 '/cgi-bin/broken/[1-700]'
check "  is kept or counted" eventually 15 is $((before + 700)) counted
check "  and the output says so" has 'h1 shop_web dropped [0-9]+ entr' compose logs --requests

check "a full disk" x 2 sh -c "mount -t tmpfs -o size=4k full $KEPT &&
	head -c 4096 /dev/zero >$KEPT/$(x 2 ls $KEPT | head -c 25).filler"
check "  stops no request" visit 2 /cgi-bin/broken/4
check "  and the log names it" eventually 5 has 'h2 - dropped 1 entry: the disk' compose logs --requests
x 2 umount $KEPT

if [ -x "$OLD" ]; then
	check "the worker runs the last release" restart_worker "$OLD"
	check "  so its requests are missing" eventually 20 has "on h2 are missing: an older swarmbox" \
		eval 'compose logs --requests --tail 1 2>&1'
	check "  which is an error" exits 1 compose logs --requests
else
	unavailable "the last release" "tests/lab/previous $RELEASE builds it"
fi
check "the worker loses power" "$LAB" crash 2
check "  and its requests are missing" eventually 30 has "on h2 are missing: no connection" \
	eval 'compose logs --requests --tail 1 2>&1'
check "  a followed log begins with a warning" says "^warning: the requests on h2 are missing" TERM \
	"$LAB" x 1 "$SWARMBOX" compose -p shop logs --requests -f --tail 0
check "it boots" eval '"$LAB" boot 2 && sb 2 worker --foreground=false'
check "  and still has them" eventually 30 is "$THREE" kept --since "$since" --until "$until"

check "down" compose down
check "  and the manager restarts" eval 'sb_kill 1 TERM && sb 1 manager --foreground=false'
check "  and up" eventually 20 compose up -d --wait
check "  keep the requests" eventually 20 is "$THREE" kept --since "$since" --until "$until"

check "the worker is away" sb_kill 2 TERM
check "the project is destroyed" compose destroy --yes
check "  the manager deletes its requests" eventually 5 is 0 files 1
check "a new project of that name keeps all requests" eval 'LOG=json compose up -d --wait'
check "the worker returns" sb 2 worker --foreground=false
check "  and deletes the old requests" eventually 20 is 0 files 2
check "  the new project does not see them" eventually 10 not has cgi-bin compose logs --requests
check "a good request" eventually 20 is fine visit 2 '/?page=2'
check "  is kept, with its query" eventually 5 is 'h2:/?page=2' kept --tail 1
before=$(counted)
check "many good requests" visit 2 '/?[1-3000]' -o /dev/null --parallel --parallel-max 4
check "  are all kept" eventually 10 is $((before + 3000)) counted
check "  and none is dropped" not has dropped compose logs --requests

check "a TCP route without a task" sb 1 service create -d --name db --replicas 0 \
	-l swarmbox.tcp.port=80 -l swarmbox.tcp.listen=:5432 lab/box
check "  refuses a client" eventually 10 exits '52|55|56' x 0 curl -s "http://$("$LAB" ip 2):5432"
check "  and logs it" eventually 5 has ' h2 db[^ ]* TCP .* error=no_backend' sb 1 service logs --requests db
lab_end
