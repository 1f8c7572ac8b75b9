#!/bin/bash
# Which replicas stay with their volume.
# shellcheck disable=SC2016,SC2317 # eval expands these, and check calls the functions
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 2

# pair NAME [KEY, ...] [DEPLOY KEY, ...] [MODE]: prints the YAML of a service with two replicas,
# which mount a volume that is also called NAME.
pair() {
	echo "  $1: {image: lab/box, command: sleep 9999, stop_signal: SIGKILL, restart: always, ${2:-}
    volumes: ['$1:/v:${4:-rw}'], deploy: {${3:-} replicas: 2}}"
}
containers() { for i in 1 2; do d $i ps -q | xargs "$LAB" d $i inspect -f '{{.Id}} {{.State.StartedAt}}'; done; }
# on HOST SERVICE COMMAND: runs the shell command in the service's container on that host.
on() { d "$1" exec "$(d "$1" ps -q --filter "name=p_$2" | head -1)" sh -c "$3"; }
files() { for i in 1 2; do far exec -T --index "$i" "$1" ls /v; done | xargs; }

project p
printf '%s\n' 'volumes: {app: {}, split: {}}' services: "$(pair app)" >compose.yml
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "up says which replicas share a host" is "p_app" eval \
	'up 2>&1 | grep -oP "the replicas of \K\S+(?= share the host.*drain.*swarmbox.volume.keep=false)"'
check "  once" not has "share the host" up
check "  they write" inside 'touch /v/picture'
check "a second host" join 2 --token "$(token 1 worker)" "$(address 1)"
pair split 'labels: {swarmbox.volume.keep: "false"},' >>compose.yml
check "  and two replicas with data on both" eval 'up && on 1 split "touch /v/one" && on 2 split "touch /v/two"' || lab_end
sed -i 's/labels: {swarmbox.volume.keep: "false"},//' compose.yml
check "they lose their label" up
check "  health names the way to one volume" eventually 20 has "p_split has separate data on .*forget p_split --keep" sb 1 health
before=$(containers)
check "  another up" not has "share the host" up
check "  replaces nothing" is "$before" containers
check "a release" up --force-recreate
check "  keeps those together" is "picture picture" files app
check "  and the others apart" is "one two" eval '{ on 1 split "ls /v" && on 2 split "ls /v"; } | xargs'

check "a drain names the data that they leave" has "replicas of p_split leave their data .* on h2" \
	sb 1 node update --availability drain --wait h2
check "  and so does health" eventually 70 has "p_split has old data on h2 that the replicas .* lack" sb 1 health
check "  up does not hide it" eval 'not has "share the host" up && has "has old data" sb 1 health'
check "the node returns" sb 1 node update --availability active h2

unite() {
	sb 1 service scale p_split=0 && sb 1 volume forget p_split --keep h1 && far up -d &&
		sb 1 volume export p_split --node h2 | far exec -T split tar -xC /v
}
check "the manual's way to one volume" unite
check "  gives both replicas all files" is "one two one two" files split
check "  all is well" eventually 20 sb 1 health
check "a drain moves the volumes" sb 1 node update --availability drain --move-volumes h1
check "  with their replicas" is "h2 picture picture one two one two" eval '{ hosts_of p_app; files app; files split; } | xargs'
check "down" eval 'far down && sb 1 node update --availability active h1'

project q
{
	echo 'volumes: {app: {}, cache: {}, port: {}, most: {}, liked: {}, read: {}, slot: {name: "slot{{.Task.Slot}}"}}'
	echo services:
	pair app
	pair cache 'labels: {swarmbox.volume.keep: "false"},'
	pair port 'ports: [{target: 80, published: 8080, mode: host}],'
	pair most '' 'placement: {max_replicas_per_node: 1},'
	pair liked '' 'placement: {preferences: [{spread: node.labels.zone}]},'
	pair read '' '' ro
	pair slot
} >compose.yml
check "a new project on two hosts" up
check "  has its replicas together" has '^h[12]$' hosts_of q_app
check "  also those that only read" has '^h[12]$' hosts_of q_read
for service in cache port most liked slot; do check "  but not those of $service" is "h1 h2" hosts_of q_$service; done
printf '%s\n' 'volumes: {app: {}}' services: "$(pair app)" >stack.yml
check "a stack" sb 1 stack deploy -q --detach=false --resolve-image never -c "$PWD/stack.yml" s
check "  spreads them, as Docker does" is "h1 h2" hosts_of s_app
check "its removal" eval 'sb 1 stack rm s && far down'

project r && printf '%s\n' 'volumes: {app: {}}' services: "$(pair app)" >compose.yml
check "a release that lets replicas spread" eval 'up && inside "touch /v/picture" && home=$(hosts_of r_app) &&
	sed -i "s/deploy: {/&placement: {preferences: [{spread: node.labels.zone}]},/" compose.yml && up'
check "  is rolled back before they do" far rollback
check "  so they move with their volume" sb 1 node update --availability drain --move-volumes --wait "${home:?}"
check "  and have its files" is "picture picture" files app
check "  down" eval 'far down && sb 1 node update --availability active $home'

# ---- a folder and its subfolder ----

project n ./data:/data
DATA=$OWN/n/project/data
check "a bind gets narrower" eval 'up && sb 1 volume move -q $DATA h1 && inside "mkdir /data/up" && binds ./data/up:/data/up && up'
check "  and the project moves" eval 'far move h2 && inside "touch /data/up/new"'
binds ./data:/data
check "  the unmounted folder has moved with it" eval 'up && is new inside "ls /data/up"'
check "the folder takes the subfolder along" eval 'far move h1 && inside "touch /data/up/newer"'
check "  a rollback refuses the subfolder's older data" has "would get old files.*volume move $DATA h2" far rollback 2
check "  the history ends" eval 'far down -v && up'
binds ./data/up:/data/up
check "  up still refuses that data" fails "bring the folder that has it now to h2" up
check "  the advice works" eval 'sb 1 volume move -q $DATA h2 && up && is "new newer" inside "ls /data/up | xargs"'
check "  and the project returns" far move h1
before=$(far ps -q)
binds ./data/up:/data/up far:/far && echo 'volumes: {far: {external: true, name: r_app}}' >>compose.yml
check "a mount from another host" sb 1 volume move -q r_app h2
check "  is refused" fails "app needs data that is on h2, but has its data on h1.*compose move h2" up
check "  and the old task runs on" is "$before" d 1 ps -q --no-trunc --filter name=n_app

# ---- a folder of the user's, which the data has left ----

MINE=/srv
for i in 1 2; do mkdir "$("$LAB" dir $i)/srv" && x $i mount --bind "$("$LAB" dir $i)/srv" $MINE; done
keeper() {
	x 1 mkdir -p "$2" && sb 1 service create -q --name "$1" --stop-signal KILL --container-label swarmbox.volume.keep=true \
		--constraint node.hostname==h1 --mount "type=bind,src=$2,dst=/v" lab/box sh -c 'touch /v/row && sleep 9999' &&
		sb 1 service update -q --constraint-rm node.hostname==h1 "$1"
}
check "a folder moves" eval "keeper outer $MINE/a && sb 1 volume move -q $MINE/a h2"
x 1 sh -c "echo work >>$MINE/a/row"
check "  later work in the old one is not deleted" has "has changed since" exits 1 sb 1 volume rm --former --node h1 $MINE/a
check "  it is still there" is work x 1 cat $MINE/a/row
x 1 mkdir $MINE/a/.git
check "  a checkout there is not displaced" has "has files on the target" sb 1 volume move -q $MINE/a h1
x 1 rmdir $MINE/a/.git
check "  other work is renamed" eval "sb 1 volume move -q $MINE/a h1 && is work x 1 sh -c 'cat $MINE/a.before-*/row'"
check "an untouched old folder is deleted" eval "sb 1 volume rm --former --node h2 $MINE/a && not x 2 test -e $MINE/a"
check "another service settles in an old folder" eval "sb 1 volume move -q $MINE/a h2 && keeper inner $MINE/a/db"
check "  and is not displaced" has "overlaps $MINE/a/db" sb 1 volume move -q $MINE/a h1
lab_end
