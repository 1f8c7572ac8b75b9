#!/bin/bash
# `volume prune` on real disks: what moves have left goes, and all that may have other writes stays.
# A project's container that a drain has left behind outlasts every prune, until the next `up`.
# shellcheck disable=SC2016,SC2034,SC2317 # eval uses the variables, and check calls the functions
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 2
MINE=/srv

# old VOLUME: prints the host, the kind and the status of each part of its old data.
old() {
	sb 1 volume prune --dry-run --format '{{.Volume}} {{.Host}} {{if .Path}}beside{{else}}own{{end}} {{.Status}}' |
		sed -n "s|^$1 ||p" | sort | paste -sd,
}
place() { d "$1" volume inspect -f '{{.Mountpoint}}' "$2"; }
# engine_prune N: runs Docker's prunes at swarmbox's socket. API version 1.41 also deletes named
# volumes.
engine_prune() {
	d "$1" container prune -f && d "$1" volume create loose &&
		has '"loose"' x "$1" curl -sS -X POST --unix-socket /run/swarmbox/docker.sock http://swarm/v1.41/volumes/prune
}
move() { sb 1 volume move -q "$1" "$2"; }
# keeper NAME MOUNT: creates a service that first runs on h1, and writes one row to the mount at
# each start.
keeper() {
	sb 1 service create -q --name "$1" --stop-signal KILL --container-label swarmbox.volume.keep=true \
		--constraint node.hostname==h1 --mount "$2,dst=/v" lab/box sh -c 'echo row >>/v/rows && sleep 9999' &&
		sb 1 service update -q --constraint-rm node.hostname==h1 "$1"
}
folder() { x 1 mkdir -p "$MINE/$1" && keeper "$1" "type=bind,src=$MINE/$1"; }

check "two nodes" eval 'sb 1 init --advertise-addr $(address 1) --task-history-limit 1 &&
	join 2 --token $(token 1 worker) $(address 1)'
for i in 1 2; do mkdir "$("$LAB" dir $i)/srv" && x $i mount --bind "$("$LAB" dir $i)/srv" $MINE; done

# ---- a named volume ----

check "a volume moves there and back" eval 'keeper db src=data && move data h2 && move data h1'
check "  both hosts have old data" eventually 10 is "h1 beside safe,h2 own safe" old data
check "  which ls shows" has 'h1 \(.*B\), h2 \(.*B\)' sb 1 volume ls
check "no answer deletes nothing" eval 'has "nothing was deleted" exits 1 sb 1 volume prune </dev/null && place 2 data'
check "a yes deletes it" has "Total reclaimed space: [1-9]" eval 'echo y | sb 1 volume prune'
check "  on both hosts" eval 'exits 1 place 2 data && not has before x 1 ls $(dirname $(place 1 data))'
check "  and the present data stays" is 3 eval 'x 1 cat $(place 1 data)/rows | wc -l'

check "an import replaces the content" eval 'sb 1 volume export -q data $LAB_TMP/data.tar &&
	sb 1 volume import -q data $LAB_TMP/data.tar && move data h2'
check "  which a prune spares" eventually 10 has "in /.*before.*may have writes.*rm data --node h1 --old-data" sb 1 volume prune -f
check "  although the move's data beside it goes" eventually 10 is "h1 beside spared" old data
check "  it is whole" is 3 eval 'x 1 sh -c "cat $(place 1 data).before-*/rows" | wc -l'
check "  the emptied volume takes the data again" eval 'move data h1 && is 6 eval "x 1 cat $(place 1 data)/rows | wc -l"'
check "  the named command deletes it" eval 'sb 1 volume rm data --node h1 --old-data &&
	not has "[.]before-" sb 1 volume inspect data && eventually 10 is "h2 own safe" old data'
x 2 sh -c "echo work >>$(place 2 data)/rows"
check "later writes are spared" eventually 10 has "data on h2.*has changed since its move" sb 1 volume prune -f
check "  also by Docker's prune" eval 'engine_prune 2 && has work x 2 cat $(place 2 data)/rows'
check "  also after a return has renamed them" eval 'move data h2 && eventually 10 is "h1 own safe,h2 beside spared" old data'

# ---- folders of the user's ----

for name in plain edited emptied repo; do
	check "the folder $name moves" eval "folder $name && move $MINE/$name h2"
done
x 1 sh -c "echo work >>$MINE/edited/rows && rm $MINE/emptied/rows && touch $MINE/emptied/x && mkdir $MINE/repo/.git"
check "a prune names a checkout" eventually 10 has "$MINE/repo on h1.*checkout" sb 1 volume prune -f
check "  and deletes only the untouched folder" is "edited emptied repo" eval 'x 1 ls $MINE | xargs'
check "the services go" sb 1 service rm db plain edited emptied repo
check "  with their containers" eventually 20 is "" d 2 ps -aq
check "Docker's prune spares the old data beside an unused volume" eval 'engine_prune 2 &&
	has work x 2 sh -c "cat $(place 2 data).before-*/rows"'

# ---- a container that was left behind ----

project p
cat >compose.yml <<'END'
services:
  app: {image: lab/box, command: sleep 9999, stop_signal: SIGKILL, restart: always, volumes: ["rows:/v", "./up:/up"]}
volumes: {rows: {}}
END
check "up" eval 'commit . && up && inside "echo row >/v/rows && echo file >/up/file && echo note >/note"' || lab_end
home=$(hosts_of p_app) && n=${home#h} && left=$(d "$n" ps -q --filter name=app)
check "its host is drained" sb 1 node update --availability drain --move-volumes --wait "$home"
check "health names the old container" eventually 20 has "notice .*old container $left .*service p_app, such as /note" sb 1 health
# The old container still mounts the volume and the folder, so the prune only empties them.
check "a prune of old data takes the project's" eval 'sb 1 volume prune -f &&
	eventually 10 is "" old p_rows && is "" x $n find $OWN/p/project/up "$(place $n p_rows)" -mindepth 1'
check "a prune of containers takes others" eval 'd $n run --name other lab/box true &&
	api $n container prune -f --filter label=none && d $n inspect other >/dev/null &&
	api $n system prune -af --volumes && exits 1 d $n inspect other'
check "  the file can still be fetched" is note eval 'd $n cp $left:/note - | tar -xO'
check "the next up frees it" eval 'up && eventually 20 exits 1 d $n inspect $left'
check "  and ends the notice" eventually 10 not has "old container" sb 1 health
lab_end
