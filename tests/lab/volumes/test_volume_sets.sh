#!/bin/bash
# Volumes that are used together: their first home, a single file among them, the limits of two
# services, and the former copy after a new mount or a new peer.
# shellcheck disable=SC2016 # the hosts' and tasks' shells expand these
. "$(dirname "$0")/../lib.sh"
lab_begin 4

PROJECTS=/var/lib/docker/projects # each host has its own
runs_on() { has "^$2 Running" sb 1 service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' "$1"; }
reason() { sb 1 service ps --no-trunc --format '{{.Error}}' "$1" | sed -n 1p; }
inside() { sb 1 service exec "$1" sh -c "$2"; }
set_availability() { for host in "${@:2}"; do sb 1 node update --availability "$1" "$host" || return; done; }
new_project() { x 1 install -D /dev/stdin "$PROJECTS/$1/compose.yml"; }
compose() { x 1 timeout $((20 + PATIENCE_S)) "$SWARMBOX" compose -f "$PROJECTS/$1/compose.yml" "${@:2}"; }

# follow NODE TEXT: runs the commands on volumes and projects that TEXT advises, each once and in
# order.
follow() {
	local words named
	named=$(grep -oP "'swarmbox \K(volume|compose -p \S+ move) [^']*" <<<"${2//NODE/$1}" | awk '!seen[$0]++')
	[ -n "$named" ] || { echo "no command in: $2" && return 1; }
	while read -ra words; do
		echo "swarmbox ${words[*]}"
		x 1 timeout $((30 + PATIENCE_S)) "$SWARMBOX" "${words[@]}" </dev/null || return
	done <<<"$named"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"

# ---- the first home ----

# Make h1 the busier host. Scheduled by load alone, the service `worker` would then take its volume
# to the idle host, away from the project's folder.
check "the manager is the busier host" sb 1 service create -q --name ballast --replicas 3 \
	--constraint node.hostname==h1 lab/box
new_project chain <<'END'
services:
  migrate: {image: lab/box, command: touch /d/migrated, volumes: ["./data:/d"]}
  web:
    image: lab/box
    volumes: ["./data:/d", "up:/u"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker: {image: lab/box, volumes: ["up:/u"]}
volumes: {up: {}}
END
check "a project whose services are linked by a folder and a volume comes up" compose chain up -d
check "  the worker writes" inside chain_worker 'touch /u/uploaded'
check "  web has the files of both" is "/d/migrated /u/uploaded" inside chain_web 'echo /d/* /u/*'
check "  down" compose chain down -v
check "  the ballast goes" sb 1 service rm ballast

# ---- a single file ----

new_project beside <<<'services: {app: {image: lab/box, volumes: ["./state.db:/state.db", "./data:/data"]}}'
x 1 touch "$PROJECTS/beside/state.db"
check "a project binds a file and a folder" compose beside up -d
check "  and writes to them" inside beside_app 'echo row >/state.db; echo upload >/data/f'
check "the drain says that data stays" exits 2 sb 1 node update --availability drain --wait h1
check "the named commands work" follow h2 "$(grep -oP "'swarmbox compose [^']*'" "$LAB_TMP/out")"
check "  the task runs on the other host" eventually 30 runs_on beside_app h2
check "  with both" is $'row\nupload' inside beside_app 'cat /state.db /data/f'
check "  up does not take the task's writes for an edit" compose beside up -d
check "  down" compose beside down
check "  the manager takes tasks again" set_availability active h1

# ---- copies: h2 is the home, h3 the peer ----

# copied NAME VOLUME OPTION...: creates a service on a worker, with that volume and these options.
copied() {
	sb 1 service create -q --name "$1" --constraint node.role==worker --mount "source=$2,target=/data" "${@:3}" lab/box
}
# copied_after SERVICE TIME: the managers know of a copy that began after this time, in Unix seconds.
copied_after() {
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/metrics |
		awk -v name="\"$1\"" -v time="$2" '/^swarm_volume_copy_timestamp_seconds/ && index($0, name) {
			print; new = $2 > time } END { exit !new }'
}
cut_from_home() { x 2 "$WIRE_TABLES" -I INPUT -s "$(bare_address "$1")" -j DROP; }
promise() { reason "$1" | grep -o 'has [0-9hms]* to return'; }

check "only h2 takes tasks" set_availability pause h1
check "a service that waits long for its host" copied patient shared --copy-every 60s --label swarmbox.copy.wait=30m
check "  and a hasty one on its volume" copied hasty shared --copy-every 1s --label swarmbox.copy.wait=1s
check "a service that will get a mount" copied grown rows --copy-every 1s --label swarmbox.copy.wait=1s
check "a service that will get another peer" copied moved orders --copy-every 1s --label swarmbox.copy.wait=1s
check "a service with two volumes" copied pair base --copy-every 1s --label swarmbox.copy.wait=30m \
	--mount source=journal,target=/journal
check "a peer joins" join 3 --token "$(token 1 worker)" "$(address 1)"
for service in patient grown moved; do check "$service writes" inside $service 'echo old >/data/rows'; done
check "pair writes" inside pair 'echo old | tee /data/rows /journal/rows'
written=$((EPOCHSECONDS + 1))
for service in patient grown moved pair; do
	check "  $service has a copy" eventually 20 copied_after $service $written
done

check "copies to h3 fail from now on" cut_from_home 3
check "  so they miss a write to two volumes" inside pair 'echo new | tee -a /data/rows /journal/rows'
check "a new mount" sb 1 service update -q --mount-add source=cache,target=/cache grown
check "  both volumes get data" inside grown 'echo new >>/data/rows && echo new >/cache/rows'
check "  volume ls has the former copy" eventually 10 has '^rows .* h3, .*\(former\)' sb 1 volume ls

check "copies to h4 will fail, too" cut_from_home 4
check "  it joins" join 4 --token "$(token 1 worker)" "$(address 1)"
check "one service excludes its peer" eval 'sb 1 node update --label-add off=1 h3 &&
	sb 1 service update -q --constraint-add node.labels.off!=1 moved'
check "  so that copy is a former one" eventually 30 has '^orders .* h3, .*\(former\)' sb 1 volume ls
check "  the task writes on" inside moved 'echo new >>/data/rows'
check "  h3 suits it again" sb 1 node update --label-rm off h3
check "  but h4 stays the peer" always 2 has '^orders .* h3, .*\(former\)' sb 1 volume ls

"$LAB" crash 2
check "after a power cut, a task runs on its former peer" eventually 40 runs_on moved h3
check "  with the rows of that copy" is old inside moved 'cat /data/rows'
check "  and health names the loss" eventually 10 has 'orders.* copy' sb 1 health

for service in patient hasty; do
	check "$service promises the longer wait" eventually 10 is "has 30m0s to return" promise $service
done
check "  and both keep it" always 5 is 0 running 3 --filter name=patient --filter name=hasty

OFFER="the copy on h3 lacks volume cache; .*'swarmbox volume forget rows cache --node h2'"
check "service ps offers the copy that lacks the new volume" eventually 10 has "$OFFER" reason grown
check "  as does health" eventually 10 has "^critical +grown.1 waits: .*$OFFER" sb 1 health
check "  and volume ls" has "^grown waits: .*$OFFER" sb 1 volume ls
check "  the task waits" is "" eval 'd 3 ps -q --filter name=grown && d 4 ps -q --filter name=grown'
check "the named commands work" follow h3 "$(reason grown)"
check "  the task runs on the peer" eventually 30 runs_on grown h3
check "  with the old rows and an empty new volume" is old inside grown 'cat /data/rows && ls /cache'

check "the commands that go back to the copy of two volumes" follow h3 "$(reason pair)"
check "  suffice" eventually 15 runs_on pair h3 &&
	check "  and both are of one moment" is $'old\nold' inside pair 'cat /data/rows /journal/rows'

check "the home returns" eval '"$LAB" boot 2 && start 2'
for service in patient hasty; do
	# Until the node has reported, `service ps` shows the task from before the power cut.
	check "  $service gets a container" eventually 30 is 1 running 2 --filter name=$service
	check "  $service continues there" eventually 30 runs_on $service h2
	check "  with its rows" is old inside $service 'cat /data/rows'
done
for volume in rows orders; do
	check "  the lost writes to $volume can be exported" eventually 10 is $'old\nnew' \
		eval "sb 1 volume export -q --node h2 $volume | tar -xO ./rows"
done

# ---- a pipe, which cannot move ----

pipe=$PROJECTS/choice/commands
new_project choice <<<'services: {app: {image: lab/box, volumes: ["./commands:/commands"]}}'
make_pipe() { x "$1" sh -c "mkdir -p ${pipe%/*} && mkfifo $pipe"; }
make_pipe 1
check "the manager takes tasks again" set_availability active h1
check "a project binds a pipe" compose choice up -d
check "a move is refused" eventually 10 fails "is a socket, a pipe or a device, so it cannot move" sb 1 volume move "$pipe" h2
check "the drain says that data stays" exits 2 sb 1 node update --availability drain --wait h1
drain=$(<"$LAB_TMP/out")
make_pipe 2
check "when a busy host has such a pipe, the commands work" follow h2 "$drain"
check "  the task runs there" eventually 15 runs_on choice_app h2
check "a host is named before it has the pipe" sb 1 volume forget --force "$pipe" --keep h3
check "  the task waits" eventually 30 has "h3: that node has no file at that path; copy $pipe" reason choice_app
check "  and no folder takes its place" always 3 x 3 test ! -e "$pipe"
make_pipe 3
check "  the task starts when the pipe is there" eventually 60 runs_on choice_app h3
check "a wrong host is named" sb 1 volume forget --force "$pipe" --keep h4
check "  the task waits" eventually 30 has "h4: that node has no file" reason choice_app
check "  the named command leads back" follow h3 "$(reason choice_app | sed s/HOST/NODE/)"
check "  to the pipe" eventually 30 inside choice_app 'test -p /commands'
lab_end
