#!/bin/bash
# The way from the commit 44a9554, which is built from git's history. Its managers and ours refuse each
# other. Its swarm is upgraded with all managers at once, and the worker later; its backups restore.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
git -C "$LAB_TREE" cat-file -e 44a9554 ||
	{ unavailable "the upgrade from 44a9554" "it needs git's history ('git fetch --unshallow')"; lab_end; }
lab_begin 4
OLD=${BUILD:-$LAB_TREE/build}/44a9554/build/swarmbox
[ -x "$OLD" ] || check "44a9554 builds" "$here/../previous" 44a9554 || lab_end
OLD=$(readlink -f "$OLD")

old() { SWARMBOX=$OLD sb "$@"; }
rest() {
	x "$1" curl -sS --fail-with-body -m $((10 + PATIENCE_S)) --unix-socket /run/swarmbox/docker.sock \
		-H 'Content-Type: application/json' -X "$2" "${@:4}" "http://swarm$3"
}
writes() { for i in "$@"; do rest "$i" PUT /v1/kv/alive -d yes || return; done; }
logged() { x "$1" cat /run/swarmbox/swarmbox.log | grep -cE "$2" || true; }
elections() { for i in "$@"; do logged "$i" 'leading the swarm in term'; done | xargs; }
ready() { sb 1 node ls | grep -v Unreachable | grep -c ' Ready '; }
# stop I...: ends the daemons, but not their lb.
stop() {
	for i in "$@"; do sb_signal "$i" TERM "$DAEMON"; done
	for i in "$@"; do eventually 10 x "$i" flock -n /var/lib/swarmbox/lock true || return; done
}
wipe() {
	for i in "$@"; do
		sb_kill "$i" && x "$i" sh -c 'rm -rf /var/lib/swarmbox/* /run/swarmbox/*' || return
	done
}
# old_swarm MANAGERS WORKER...
old_swarm() {
	local i
	old 1 init --advertise-addr "$(address 1)" || return
	for i in $(seq 2 "$1") "${@:2}"; do
		old "$i" join --advertise-addr "$(address "$i")" "$(address 1)" --token \
			"$(old 1 swarm join-token -q "$([ "$i" -le "$1" ] && echo manager || echo worker)")" ||
			return
	done
}
REFUSAL='too old to work with this one: install this version on all managers, and restart them'

# ---- mixed managers ----

check "two old managers" old_swarm 2
check "one stops" stop 2
check "  and is refused as a new one" has "at $(address 1) runs a swarmbox that is $REFUSAL" start 2
check "  the API names the cause" has "$(address 1) .its swarmbox is too old: install" sb 2 info
before=$(elections 1 2)
check "  nobody is elected" always 8 is "$before" elections 1 2
check "  the log has one line" is 1 logged 2 "$REFUSAL"
check "the second stops" stop 1
check "  and both work with this version" start 1
check "  together" eventually 10 writes 1 2
check "away with them" wipe 1 2

check "three old managers and a worker" old_swarm 3 4
check "a service on the worker" old 1 service create --name early --constraint node.role==worker \
	-p 8000:80 --stop-grace-period 10ms --update-monitor 1ms lab/box
container=$(d 4 ps -q)
check "the worker is upgraded first" stop 4
check "  it starts" start 4
check "  and tells the old managers what to do" eventually 10 \
	has "managers' swarmbox is too old for this node.*install" old 1 node inspect h4
check "  its log has one line" always 3 is 1 logged 4 "too old for this node|invalid message"
check "  its container stays" is "$container" d 4 ps -q
check "  and serves" eventually 10 x 0 curl -sSf -m 2 "http://$("$LAB" ip 4):8000/cgi-bin/who"
check "one manager stops" stop 3
check "  and is refused as a new one" has "$REFUSAL" start 3
check "  the old majority works" eventually 10 writes 1 2
check "a second one stops" stop 2
start 2 >/dev/null 2>&1 # it may name the third before it finds the first
check "  the new majority works" eventually 10 writes 2 3
check "  and names the old one" eventually 10 \
	has "$(address 1) .its swarmbox is too old: install" sb 2 health
before=$(elections 1)
check "  which is not elected" always 5 is "$before" elections 1
check "the last one stops" stop 1
check "  and returns" start 1
check "  all are ready, the worker too" eventually 20 is 4 ready
check "  which still has its container" is "$container" d 4 ps -q
check "the service ends" sb 1 service rm early
check "  with its container" eventually 20 is 0 running 4
check "away with them" wipe 1 2 3 4
for i in 1 2 3 4; do d "$i" network prune -f >/dev/null; done

# ---- a full swarm ----

FAST=(--stop-grace-period 10ms --update-monitor 1ms --update-parallelism 0 --restart-delay 100ms)
SERVE=(lab/box sh -c 'echo ok >/www/index.html; seq 50000 >/www/long; exec httpd -f -h /www')
fill() {
	old 1 swarm update --task-history-limit 3 --dispatcher-heartbeat 2m &&
		old 1 node update --label-add rack=a h1 &&
		rest 1 PUT '/v1/kv/shop/color?flags=7' -d green && rest 1 PUT /v1/kv/shop/a/b -d deep &&
		old 1 network create --attachable --label tier=back back &&
		old 1 network create --internal --subnet 10.9.0.0/24 --gateway 10.9.0.254 private &&
		old 1 service create --name web --mode global --network name=back,alias=www -p 8080:80 \
			"${FAST[@]}" "${SERVE[@]}" &&
		old 1 service create --name db --constraint node.hostname==h2 --network back \
			--network private --mount source=data,target=/data -p 8081:80 \
			-p mode=host,published=8082,target=80 "${FAST[@]}" "${SERVE[@]}" &&
		old 1 service create --name inner --constraint node.hostname==h1 --network private \
			--endpoint-mode dnsrr "${FAST[@]}" "${SERVE[@]}" &&
		old 1 stack deploy -c "$LAB_TMP/shop.yml" shop &&
		old 1 service create -d --name options --constraint node.labels.rack==none \
			--placement-pref spread=node.labels.rack --replicas-max-per-node 2 -l a=b \
			--container-label c=d --cap-add NET_ADMIN --cap-drop MKNOD --dns 192.0.2.53 \
			--dns-option ndots:2 --dns-search example.org --entrypoint /entry -e A=b \
			--group wheel --health-cmd true --health-interval 5s --host db:192.0.2.9 \
			--hostname 'h-{{.Task.Slot}}' --init --limit-cpu 0.5 --limit-memory 64m \
			--limit-pids 64 --reserve-memory 16m --log-driver json-file --log-opt max-size=1m \
			--mount type=bind,source=/srv,target=/b,readonly,bind-propagation=rslave \
			--mount source=v,target=/v,volume-nocopy,volume-label=x=y \
			--mount type=tmpfs,target=/t,tmpfs-size=1m --oom-score-adj -5 --read-only -t \
			-u 1:2 -w /srv --restart-condition on-failure --restart-max-attempts 3 \
			--restart-window 2m --stop-signal SIGQUIT --sysctl net.core.somaxconn=1024 \
			--ulimit nofile=1024:4096 --update-failure-action rollback \
			--update-order start-first --rollback-parallelism 3 lab/box -c 'x y' &&
		old 1 service update -d --label-add updated=yes options &&
		rest 1 POST /services/create -d '{"Name":"raw","Unknown":{"kept":[1]},
			"Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":{"ContainerSpec":
			{"Image":"lab/box","Privileges":{"NoNewPrivileges":true}}}}'
}
cat >"$LAB_TMP/shop.yml" <<-'END'
	version: "3.8"
	services:
	  front:
	    image: lab/box
	    stop_grace_period: 10ms
	    deploy: {placement: {constraints: [node.hostname==h1]}, update_config: {monitor: 1ms}}
	  store:
	    image: lab/box
	    stop_grace_period: 10ms
	    ports: ["8083:80"]
	    deploy: {placement: {constraints: [node.hostname==h4]}, update_config: {monitor: 1ms}}
END

# objects KIND...: each value that host 1 stores, as one line, except those that change by themselves.
objects() {
	local kind
	for kind in "$@"; do
		rest 1 GET "/$kind" | python3 -c '
import json, sys
def flatten(value, path):
    if isinstance(value, (dict, list)):
        for name, member in value.items() if isinstance(value, dict) else enumerate(value):
            flatten(member, f"{path}.{name}")
    elif value:
        print(path, json.dumps(value))
answer = json.load(sys.stdin)
for item in answer if isinstance(answer, list) else [answer]:
    if item.get("Scope") != "local":
        flatten(item, sys.argv[1] + " " + item.get("ID", item.get("Id", item.get("Key"))) + " ")
' "$kind" || return
	done | grep -vE ' \.(Version\.Index|UpdatedAt|ManagerStatus\.Leader|Status\.Timestamp) ' |
		grep -v ' \.Endpoint\.Spec\.Mode "vip"' | LC_ALL=C sort # as in Docker, that default may be absent
}
SETTINGS=(swarm services networks 'v1/kv/shop/?recurse')
# lost FILE KIND...: the lines of the file that are missing now.
lost() { objects "${@:2}" | LC_ALL=C comm -23 "$1" -; }
containers() {
	for i in 1 2 3 4; do d "$i" ps -q --no-trunc | xargs "$LAB" d "$i" inspect -f '{{.Id}} {{.State.Pid}}'; done | sort
}
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2"; }
# asks I SERVICE NAME: the service's task on host I gets a long page from that name.
asks() {
	is 50000 d "$1" exec "$(task "$1" "$2")" sh -c "timeout 5 wget -qO- http://$3/long | wc -l"
}
# finds I SERVICE NAME K OTHER: that task gets an answer from OTHER's task on host K.
finds() {
	has "^$(task "$4" "$5") " d "$1" exec "$(task "$1" "$2")" timeout 5 wget -qO- "http://$3/cgi-bin/who"
}
pages() { for i in "${@:2}"; do x 0 curl -sSf -m 2 "http://$("$LAB" ip "$i"):$1/"; done | xargs; }
vip() {
	sb 1 service inspect -f '{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}' "$1" | grep -oE "$2[0-9]+"
}
unlock() { sb "$1" swarm unlock <"$LAB_TMP/unlock"; }
# start_locked I...: starts the managers, and unlocks them at the same time.
start_locked() {
	local i pid pids=()
	for i in "$@"; do has 'is locked' start "$i" || return; done
	for i in "$@"; do
		unlock "$i" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid" || return; done
}
backup() { old 1 backup -q "$LAB_TMP/$1" >"$LAB_TMP/$1.key"; }
keep() { objects "${@:2}" >"$LAB_TMP/$1"; }

check "three old managers and a worker" old_swarm 3 4
check "every kind of object" fill || lab_end
check "  runs" eventually 30 is "3 2 1 2" eval 'for i in 1 2 3 4; do running $i; done | xargs'
check "a user's container in a bridge of the swarm" d 3 run -d --name guest --network back \
	--ip 10.0.1.200 lab/box
check "a backup" backup plain
check "  of these objects" keep plain.objects "${SETTINGS[@]}"
check "autolock" old 1 swarm update --autolock=true
old 1 swarm unlock-key -q >"$LAB_TMP/unlock"
check "a locked backup" backup locked
check "  of these objects" keep locked.objects "${SETTINGS[@]}"
check "the objects are listed" keep all "${SETTINGS[@]}" nodes tasks
check "  at least 500 values" test "$(wc -l <"$LAB_TMP/all")" -ge 500
before=$(containers)

check "all managers stop" stop 1 2 3
check "  and start with this version" start_locked 1 2 3 || lab_end
check "old tasks reach each other across hosts, by name" eventually 30 asks 1 web db
check "  by virtual IP" eventually 10 asks 1 web "$(vip db '10\.0\.1\.')"
check "  in an internal network" eventually 10 asks 1 inner db
check "  without a virtual IP" eventually 10 finds 2 db inner 1 inner
check "ports answer on nodes without a task, too" eventually 20 is "ok ok ok" pages 8081 1 2 3
check "  and tasks see their clients" eventually 20 has " $(x 0 hostname -I | xargs)$" \
	x 0 curl -sSf -m 2 "http://$("$LAB" ip 1):8081/cgi-bin/who"
check "  a port of the host stays" eventually 10 is ok pages 8082 2
check "a network with a user's container waits, and says why" \
	is 1 logged 3 "network back: .* but container $(d 3 ps -qf name=guest) is in it"
check "  its task still serves" eventually 10 is "ok ok ok" pages 8080 1 2 3

check "the old worker is named" eventually 20 has "h4 is not ready: .*too old for new tasks: install" \
	sb 1 health
check "  and keeps its ports" always 2 x 0 curl -sSf -m 60 "http://$("$LAB" ip 4):8083/cgi-bin/who"
check "  it has no netmap that it cannot read" is 0 logged 4 "no list of ports"
check "  it gets no new task" sb 1 service create -d --name late --constraint node.hostname==h4 \
	--network back "${FAST[@]}" "${SERVE[@]}"
check "    which waits" always 3 is "" task 4 late
check "  'upgrade' names it" fails "h4" sb 1 upgrade "$SWARMBOX"
check "the worker stops" stop 4
check "  and starts with this version" start 4
check "  all are ready" eventually 20 is 4 ready
check "  a new task starts in an old network, and finds old ones" eventually 30 asks 4 late db
check "  old ones find it" eventually 10 asks 1 web late
check "  the stack's tasks find each other" eventually 20 finds 1 shop_front store 4 shop_store
check "  the new service ends" sb 1 service rm late
check "no container was replaced" eventually 20 is "$before" containers
check "nothing is lost" is "" lost "$LAB_TMP/all" "${SETTINGS[@]}" nodes tasks
check "the same stack" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
check "  replaces no container" always 2 is "$before" containers

check "a host with an old bridge loses power" "$LAB" crash 3
check "  boots" "$LAB" boot 3
check "  and starts" start_locked 3
check "  its new task reaches old ones" eventually 30 asks 3 web db
check "one service is updated" sb 1 service update --force db
check "  old tasks find the new one, on its host" eventually 10 finds 2 web db 2 db
check "  and on others" eventually 10 finds 1 web db 2 db
for name in web inner shop_front shop_store; do
	check "$name is updated" sb 1 service update --force "$name"
done
for name in options raw; do check "$name is updated" sb 1 service update -d --env-add B=c "$name"; done
check "all reach each other" eventually 20 asks 4 web db
check "  in each network" eventually 10 asks 1 inner db
check "  and in the stack" eventually 10 finds 4 shop_store front 1 shop_front
check "all ports answer" eventually 20 is "ok ok ok ok" pages 8081 1 2 3 4

# ---- its backups ----

check "all nodes are lost" wipe 1 2 3 4
restore() { sb 1 restore --key-file "$LAB_TMP/$1.key" "$LAB_TMP/$1"; }
check "the backup is checked" has '"Nodes":"4".*"Services":"7"' \
	sb 1 backup --check --format json --key-file "$LAB_TMP/plain.key" "$LAB_TMP/plain"
check "  restored" restore plain
check "  and started" sb 1 init --force-new-cluster
check "  with all objects" is "" lost "$LAB_TMP/plain.objects" "${SETTINGS[@]}"
check "that node is lost, too" wipe 1
check "the locked backup is restored" has "locked with the swarm's unlock key" restore locked
check "  and stays locked" has "is locked" sb 1 init --force-new-cluster
check "  until it gets the key" unlock 1
check "  with all objects" eventually 10 is "" lost "$LAB_TMP/locked.objects" "${SETTINGS[@]}"

# ---- an old worker's certificate, and the interfaces ----

check "away with it" wipe 1
check "a new swarm" sb 1 init --advertise-addr "$(address 1)" || x 1 cat /run/swarmbox/swarmbox.log
check "  an old worker joins" old 2 join --token "$(token 1 worker)" "$(address 1)"
check "  and follows a new root" timeout $((20 + PATIENCE_S)) "$LAB" x 1 "$SWARMBOX" swarm ca --rotate -q
check "  with a new certificate" is 1 logged 2 "has its next certificate"
check "  'upgrade' refuses the old binary" fails "a version without 'upgrade'" sb 1 upgrade "$OLD"
check "a clean host" host_clean 4
check "all commands, options and routes remain" "$here/../compare_interfaces" "$OLD" "$SWARMBOX" 4
lab_end
