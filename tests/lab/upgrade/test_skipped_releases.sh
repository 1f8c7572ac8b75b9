#!/bin/bash
# The way from a release before the last one: 0.7, or PREVIOUS_COMMIT. It fills a swarm of three managers
# and two workers. This version is installed on the managers, and then on one worker. The other one is lost.
# shellcheck disable=SC2016,SC2317 # the hosts' shells expand these, and check calls the functions
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/fill.sh
. "$here/../fill.sh"
# shellcheck source=tests/lab/restic.sh
. "$here/../restic.sh"
# shellcheck source=tests/lab/upgrade/old_swarm.sh
. "$here/old_swarm.sh"
COMMIT=${PREVIOUS_COMMIT:-25d82f3d}
declare -A MINORS=([44a9554]=1 [7f8de1ea]=2 [47c62312]=3 [04788534]=4 [5f01a2f4]=5 [6b0127b3]=6 [25d82f3d]=7)
MINOR=${MINORS[$COMMIT]}
# since N: the release is 0.N, or a later one.
since() { [ "$MINOR" -ge "$1" ]; }
git -C "$LAB_TREE" cat-file -e "$COMMIT" ||
	{ unavailable "0.$MINOR" "it needs git's history ('git fetch --unshallow')"; lab_end; }
! since 4 || restic_find
LAB_INIT=systemd lab_begin 5
OLD=${BUILD:-$LAB_TREE/build}/$COMMIT/build/swarmbox
[ -x "$OLD" ] || check "0.$MINOR builds" "$here/../previous" "$COMMIT" || lab_end

# These hosts do not share the test's files. sb runs the installed command.
sb() { x "$1" nsenter -t 1 -C /usr/local/bin/swarmbox "${@:2}"; }
put() { x "$1" sh -c "cat >$3.tmp && chmod 755 $3.tmp && mv $3.tmp $3" <"$2"; }
put_unit() {
	sed s,@BIN@,/usr/local/bin, | x "$1" sh -c 'cat >/etc/systemd/system/swarmbox.service && systemctl daemon-reload'
}
# The daemon of 0.1 runs without a unit.
install_old() {
	put "$1" "$OLD" /usr/local/bin/swarmbox || return
	since 2 || return 0
	git -C "$LAB_TREE" show "$COMMIT:tools/units/swarmbox.service" | put_unit "$1" &&
		x "$1" systemctl restart swarmbox && eventually 20 has "$COMMIT" version_running "$1"
}
stop() {
	if since 2; then x "$1" systemctl stop swarmbox; else sb_signal "$1" TERM "$DAEMON"; fi &&
		eventually 10 x "$1" flock -n /var/lib/swarmbox/lock true
}
put_new() { put "$1" "$SWARMBOX" /usr/local/bin/swarmbox && put_unit "$1" <"$LAB_TREE/tools/units/swarmbox.service"; }
install_by_hand() { stop "$1" && put_new "$1" && x "$1" systemctl start --no-block swarmbox; }
# A package makes the running daemon execute the new file. 0.1 cannot do that, and 0.2 reads only 4
# MiB of the file.
install_package() { if since 3; then put_new "$1" && x "$1" systemctl reload swarmbox; else install_by_hand "$1"; fi; }

journal() { x "$1" journalctl -t swarmbox -o cat; }
must() {
	local i
	check "$@" && return
	for i in 1 2 3 4; do journal $i | tail -n 12 | sed "s/^/      h$i: /"; done
	lab_end
}
level() { rest "$1" GET /swarm | python3 -c 'import json; print(json.load(open(0)).get("SwarmboxLevel", 1))'; }
ready() { sb 1 node ls | grep -v Unreachable | grep -c ' Ready '; }
pages() { for i in "${@:2}"; do x 0 curl -sSf -m 2 "http://$("$LAB" ip "$i"):$1/"; done | xargs; }
# status HOST [OPTION...]: prints the HTTP status of a request for that host name at host 1's load
# balancer.
status() { x 0 curl -sS -o /dev/null -w '%{http_code}' -m 10 --connect-to "::$("$LAB" ip 1):" "$@"; }
# asks I SERVICE NAME: the service's task on host I gets a long page from that name.
asks() { is 50000 inside "$1" "$2" "timeout 5 wget -qO- http://$3/long | wc -l"; }
vip() { sb 1 service inspect -f '{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}' "$1" | grep -oP '10\.8\.0\.\d+'; }
containers() {
	local i
	for i in "$@"; do
		d "$i" ps -q | x "$i" xargs -r docker inspect -f "h$i {{.Name}} {{.Id}} {{.State.StartedAt}}"
	done | sort
}
# keeps_containers CMD...: succeeds if CMD succeeds and replaces no container on hosts 1 to 4.
keeps_containers() {
	local before
	before=$(containers 1 2 3 4) && "$@" && sleep 1 && containers 1 2 3 4 | diff <(echo "$before") -
}
has_same_containers() { containers "$@" | diff <(grep -E "^h[$*]" "$LAB_TMP/containers") -; }
# Succeeds if the upgrade has kept all containers. After 0.1, the networks and their containers are
# replaced, so there the tasks need only keep their hosts.
has_kept_tasks() {
	local slots='s/\.[^. ]+ .*//'
	if since 2; then
		has_same_containers 1 2 3 4 5
	else
		containers 1 2 3 4 5 | sed -E "$slots" | diff <(sed -E "$slots" "$LAB_TMP/containers") -
	fi
}
# inventory I: prints all values of manager I's objects, except their versions and update times. A
# migration changes those, and so does a deploy that has become stable.
inventory() {
	python3 "$here/../inventory.py" "/proc/$("$LAB" pid "$1")/root/run/swarmbox/docker.sock" $((MINOR - 1)) \
		>"$LAB_TMP/values" && grep -vE '^\S+ \S+ \.(Version\.Index|UpdatedAt) ' "$LAB_TMP/values"
}
# lost I REGEX: prints the values that this manager has lost, except those that match REGEX and so
# may change.
lost() { inventory "$1" | LC_ALL=C comm -23 "$LAB_TMP/inventory" - | sed -E "/^($2)/d"; }
# with_token TOKEN PATH [OPTION...]: sends a request with this token to the web page's port.
with_token() { x 1 curl -sSk --fail-with-body -m 60 -H "Authorization: Bearer $1" "https://127.0.0.1:2378$2" "${@:3}"; }

# ---- the release fills a swarm ----

for i in 1 2 3 4 5; do must "host $i has 0.$MINOR" install_old $i; done
put 1 "$SWARMBOX" /root/new
must "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do must "a manager joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
for i in 4 5; do must "a worker joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
fill_old_swarm
! since 4 || metrics=$(sb 1 web token prometheus) deployer=$(sb 1 web token --stack notes robot)
[ $lab_failed = 0 ] || lab_end
containers 1 2 3 4 5 >"$LAB_TMP/containers"

# ---- the upgrade commands that must refuse ----

has_same_state() {
	local ignored=()
	# After its own restart, 0.3 may report a task before it knows the task's ports.
	since 4 || ignored=(-I '\.Status\.PortStatus\.')
	inventory 1 | diff "${ignored[@]}" "$LAB_TMP/inventory" -
}

if since 2; then
	must "the release's upgrade to this version fails" eval 'exits 1 sb 1 upgrade /root/new >"$LAB_TMP/said" 2>&1'
	# 0.2 takes no binary above 4 MiB.
	! since 3 || check "  and names the step" has 'failed: .*install the new version on all managers' cat "$LAB_TMP/said"
	check "this version's upgrade refuses" fails "too old.*install" x 1 /root/new upgrade /root/new
	for i in 1 2 3 4 5; do must "  h$i runs the release" eventually 20 is "$COMMIT" version_running $i; done
	check "  all are ready" eventually 20 is 5 ready
	check "  with their containers" has_same_containers 1 2 3 4 5
fi
if since 3; then
	check "the level is held" sb 1 swarm update --hold-level
	inventory 1 >"$LAB_TMP/inventory"
	for i in 1 2 3; do check "  h$i gets this version" install_package $i; done
	check "  which takes no change, and names the step" eventually 20 \
		fails 'held at level.*--hold-level=false' sb 1 node update --label-add changed=yes h1
	check "  as health does" has 'hold-level=false' sb 2 health
	for i in 1 2 3; do check "  h$i gets the release again" eval "stop $i && install_old $i"; done
	must "  all are ready" eventually 20 is 5 ready
	check "  with the same state" eventually 10 has_same_state
	check "  and the same containers" has_same_containers 1 2 3 4 5
	check "  the hold ends" sb 1 swarm update --hold-level=false
fi

# ---- the last moment of the release ----

if since 2; then
	must "a database with a short wait" fill_database hasty 4 -l swarmbox.copy.wait=10s
	must "one on the worker that will be lost" fill_database doomed 5
fi
! since 4 || must "a fenced one" fill_database fenced 4 -l swarmbox.copy.wait=90s -l swarmbox.copy.fence=true
containers 1 2 3 4 5 >"$LAB_TMP/containers"
must "the inventory" eval 'inventory 1 >"$LAB_TMP/inventory"'
check "  has at least 500 values" test "$(wc -l <"$LAB_TMP/inventory")" -ge 500
check "a backup" eval 'sb 1 backup -q /root/backup >"$LAB_TMP/key" && x 1 cat /root/backup >"$LAB_TMP/backup"'

# ---- the managers ----

must "h1 gets this version" install_by_hand 1
check "  the old majority works" eventually 20 rest 2 PUT /v1/kv/alive -d yes
must "h2 gets it" install_package 2
must "  this majority converts the data" eventually 30 is $((NEW_LEVEL - 1)) level 1
check "  health names the old manager" eventually 20 has "h3 is refused.* Install" sb 1 health
must "h3 gets it" install_package 3
must "  and the level rises" eventually 30 is $NEW_LEVEL level 3

# ---- the old workers ----

for i in 4 5; do check "health names h$i, and the step" eventually 20 has "h$i is refused.* Install " sb 1 health; done
check "a new task waits for that worker" sb 1 service create -d --name late --constraint node.hostname==h4 \
	--network shop "${FAST[@]}" "${SERVE[@]}"
if since 2; then
	check "its database writes on" inside 4 hasty 'echo later >>/data/rows'
	check "  as does the other worker's" inside 5 doomed 'echo later >>/data/rows'
fi
# Wait until a failover would have happened: a silent node counts as down after 5 s, and a fenced
# node stops its task after half of swarmbox.copy.wait.
if since 4; then sleep 55; else sleep 25; fi
check "no container has stopped there, even after the waits" has_same_containers 4 5
check "  and no task has failed over" eventually 10 has_kept_tasks
check "an old worker serves its port" eventually 10 x 0 curl -sSf -m 2 "http://$("$LAB" ip 4):8083/cgi-bin/who"
if since 2; then
	check "  its tasks get traffic from new nodes" eventually 10 x 0 curl -sSf -m 2 "http://$("$LAB" ip 1):8083/cgi-bin/who"
	check "  also by name" eventually 10 asks 2 store inner
	check "  and reach theirs" eventually 10 asks 4 inner store
fi

must "h4 gets this version" install_package 4
must "  and is ready" eventually 30 has ' h4 +Ready ' sb 1 node ls
check "  the new task starts in an old network, and finds old ones" eventually 30 asks 4 late store
check "  old ones find it" eventually 10 asks 1 web late
check "  it ends" eval 'sb 1 service rm late && eventually 20 is "" task 4 late'
if since 2; then
	check "  the database has all its rows" is "hasty-rows later" sb 1 service exec hasty sh -c 'xargs </data/rows'
	check "  and its copies continue" eval 'inside 4 hasty "echo hasty-again >/data/rows" && eventually 30 has_copy hasty hasty-again'
fi

# ---- all is there ----

check "all tasks have stayed" eventually 20 has_kept_tasks
check "  also a task that only its volume keeps on its node" is rows inside 1 free 'cat /data/rows'
# These values may change, because the managers still refuse h5.
changed='tasks \S+ .Status.Err "no suitable node|volumes \S+ .Holders.[0-9]+.NodeState'
# From 0.6 on, a dump is saved beside its volumes.
since 6 || changed+='|volumes \S+ .Backup.(Dumped|Omitted)'
since 2 || changed+='|tasks \S+ .(DesiredState|Status)'
for i in 1 2 3; do check "h$i has lost no value" eventually 10 is "" lost $i "$changed"; done
check "ports answer" eventually 20 is "ok ok ok ok" pages 8080 1 2 3 4
check "  also on nodes without a task" eventually 20 is "ok ok ok ok" pages 8081 1 2 3 4
check "  and a port of the host" is ok pages 8082 2
check "tasks reach each other by name" eventually 20 asks 1 web store
check "  by virtual IP, in an internal network" eventually 10 asks 4 inner "$(vip store)"
check "  without a virtual IP" eventually 10 asks 2 store inner
check "  and in a stack" eventually 10 inside 1 mall_front 'timeout 5 wget -qO- http://back/cgi-bin/who'
! since 2 || check "a route works" eventually 10 is 200 status x
! since 3 || check "  and a router" eventually 10 is 200 status app.test
! since 4 || check "an old token reads metrics" has '^swarm_service_replicas' with_token "$metrics" /metrics

# ---- the second worker is lost before its upgrade ----

# The database's last copy is from before the managers' upgrade, and so by default too old for a
# failover.
! since 2 || check "its database accepts an old copy" sb 1 service update -d --label-add swarmbox.copy.max-age=1h doomed
"$LAB" cut 5
if since 4; then
	x 5 sh -c 'systemctl stop swarmbox; docker ps -q | xargs docker kill >/dev/null'
	sb_kill 5 && x 5 rm -rf /run/swarmbox
	check "an autonomous worker starts this version without managers" install_by_hand 5
	check "  and serves what the release has stored" eventually 30 is ok x 5 curl -sSf -m 2 http://127.0.0.1:8080/
fi
"$LAB" crash 5
check "h5 is removed" sb 1 node rm --force h5
if since 2; then
	check "  its database runs from the release's copy" eventually 30 is doomed-rows inside 3 doomed 'cat /data/rows'
	check "  which is whole" is "$({ seq 300; seq 100000; } | md5sum)" inside 3 doomed 'cd /data && cat $(seq 300) long | md5sum'
	check "  it ends" eval 'sb 1 service rm doomed && eventually 20 sb 1 volume rm doomed.1'
fi

# ---- work goes on ----

check "the same stack replaces nothing" keeps_containers sb 1 stack deploy -c /root/mall/compose.yaml mall
check "a stopped service starts" sb 1 service scale stopped=1
check "  with its data" is rows inside 4 stopped 'cat /data/rows'
check "a service returns to its previous spec" sb 1 service rollback store
check "  with its data" is "1 rows" inside 2 store 'echo $V $(cat /data/rows)'
check "  where old tasks find it" eventually 10 asks 4 inner store
if since 2; then
	check "a new task" sb 1 service update -q --force web
	check "  has the secret and the config" is "not a real password web" inside 4 web 'echo $(cat /run/secrets/password) $(cat /site)'
fi
if since 4; then
	check "a project's up replaces nothing" keeps_containers compose project up -d --wait
elif since 3; then
	check "a project's up" compose project up -d --wait
fi
! since 3 || check "  and finds its volume" is "run run" inside 1 project_app 'xargs </state/runs'
if since 4; then
	check "up of a project with a folder replaces nothing" keeps_containers compose notes up -d --wait
	check "  its container restarts in place" notes_crash "two two two"
	check "  an old deploy token reads its history" has succeeded with_token "$deployer" /swarm/stacks/notes/history
	check "  it returns to its first revision" sb 1 stack rollback notes 1
	for place in folder anonymous; do
		check "  with all data in /$place" eventually 20 is "one two two two one" notes_starts /$place
	done
	check "  the release's backup restores" eventually 20 offsite restore --stack notes
	check "  with the data of that time" eventually 20 is "one two two one" notes_starts /folder
fi
if since 5; then
	check "up of a project with its own folder replaces nothing" keeps_containers compose blog up -d --wait
	check "  and keeps the rotated secret" is rotated sb 1 service exec blog_db cat /run/secrets/word
	check "  a rollback" sb 1 stack rollback blog 1
	check "  finds the files that the release has stored" eventually 10 is "one logo photo" blog_files
	check "the audit log continues" has 'stack deploy +blog.*stack rollback +blog' eval 'sb 2 audit | xargs'
fi
if since 6; then
	check "up of a project with replicas and a built image replaces nothing" keeps_containers compose wiki up -d --wait
	check "  and keeps the changed file" is "two edited home" wiki_files
fi
! since 7 || check "up of a project with needs replaces nothing" keeps_containers album_compose up -d --wait
check_oddities
check "the service that no node can run ends" sb 1 service rm options
check "health asks once for a choice of encryption" is 1 eval 'sb 1 health | grep -c -e "^warning .*unencrypted" -e swarmbox.encryption'
check "  which is made" sb 1 swarm update --encryption=false
check "health has no warning" eventually 30 sb 1 health
if since 4; then
	check "all but one project ends" eval 'sb 1 service ls --format "{{.Name}}" | grep -v ^notes_ | xargs "$LAB" x 1 swarmbox service rm'
	check "  its backups continue" offsite run
fi

# ---- the release's backup ----

must "a blank host" eval 'host_clean 5 && "$LAB" cut 5 && put_new 5'
for name in backup key; do put 5 "$LAB_TMP/$name" "/root/$name"; done
check "the backup restores" sb 5 restore --key-file /root/key /root/backup
check "  as a swarm" sb 5 init --force-new-cluster --advertise-addr "$(address 5)"
check "  whose level rises" eventually 30 is $NEW_LEVEL level 5
# Some changes are expected: the restored swarm forgets the volume album_keys, which only `compose
# run` has used, and raises the generation of the read-only path /srv/photos.
id_of() { sed -nE "s,^volumes (\S+) \.Name \".*$1\"$,\1,p" "$LAB_TMP/inventory"; }
album=
! since 7 || album="|volumes ($(id_of album_keys) |$(id_of /srv/photos) .Generation)"
check "  with all its objects" is "" lost 5 '(tasks|nodes) |volumes \S+ .(Holders|State|GroupTaskIDs|Backup.(Dumped|Omitted))'"$album"
lab_end
