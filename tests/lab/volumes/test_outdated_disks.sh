#!/bin/bash
# A task waits while its host has an older disk, no disk or another folder, and loses no newer data.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

DISK=$("$LAB" dir 2) DEVICE=$LAB_TMP/device
create() { sb 1 service create -d --name "$1" --stop-signal KILL --restart-delay 1s "${@:2}" lab/box sleep 1000; }
available() { sb 1 node update --availability "$2" "$1"; }
add_row() { sb 1 service exec "$1" sh -c "echo $2 >>/data/rows"; }
rows() { sb 1 service exec "$1" sh -c 'xargs </data/rows'; }
holds() { is "$2" sb 1 service ps -f desired-state=running --format '{{.Node}}' "$1" && is "$3" rows "$1"; }
waits() { has "critical +$1.1 waits: .*$2" sb 1 health; }
has_copied() { x "$1" grep -rqa "$2" /var/lib/swarmbox/copies; }
boot() { "$LAB" boot "$1" && sb "$1" worker --foreground=false; }

check "init" sb 1 init --advertise-addr "$(address 1)" --availability pause
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
mkdir "$DEVICE"
check "a copied volume" create db --copy-every 1s --label swarmbox.copy.wait=1h --mount source=db,target=/data
check "a plain one" create plain --mount source=plain,target=/data
check "a service that binds a folder" create bound \
	--mount "source=bound,target=/data,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=$DEVICE"
for name in db plain bound; do check "$name gets a row" eventually 30 add_row $name monday; done
check "the peer joins" join 3 --token "$(token 1 worker)" "$(address 1)"
check "a backup of the plain volume" sb 1 volume export -q plain "$LAB_TMP/plain.tar"

"$LAB" crash 2
mkdir "$LAB_TMP/snapshot"
cp -a "$DISK/docker" "$DISK/swarmbox" "$LAB_TMP/snapshot"
mv "$DEVICE" "$DEVICE.disk" && mkdir "$DEVICE"
check "the home boots without the bound folder's disk" boot 2
check "  so that task waits" eventually 60 waits bound "another folder"
rmdir "$DEVICE" && mv "$DEVICE.disk" "$DEVICE"
check "  until the disk is back" eventually 30 holds bound h2 monday
check "  and then it ends" sb 1 service rm bound
for name in db plain; do check "$name gets another row" eventually 30 add_row $name tuesday; done
check "  which reaches the peer" eventually 30 has_copied 3 tuesday
check "a service is removed, and its volume stays" sb 1 service rm plain
check "  unused" eventually 30 has '^plain unused' sb 1 volume ls --format '{{.Name}} {{.State}}'

"$LAB" crash 2
mv "$DISK/docker/volumes" "$LAB_TMP/volumes"
check "the home boots without its volumes" boot 2
check "  and that service is deployed again" create plain --mount source=plain,target=/data
for name in db plain; do check "  $name waits" eventually 60 waits $name "no longer has the data"; done
"$LAB" crash 2
rm -r "$DISK/docker/volumes" && mv "$LAB_TMP/volumes" "$DISK/docker"
check "it boots with them" boot 2
for name in db plain; do check "  $name has all rows" eventually 60 holds $name h2 "monday tuesday"; done

"$LAB" crash 2
rm -r "$DISK/docker" "$DISK/swarmbox" && mv "$LAB_TMP"/snapshot/* "$DISK"
check "it boots from the snapshot" boot 2
for name in db plain; do check "  $name waits" eventually 60 waits $name "an older state"; done
check "  and the newer copy stays" always 3 has_copied 3 tuesday
check "the wait is shortened" sb 1 service update -d --label-add swarmbox.copy.wait=8s db
check "  so the task continues from that copy" eventually 60 holds db h3 "monday tuesday"
check "an import replaces the plain volume" sb 1 volume import -q plain "$LAB_TMP/plain.tar"
check "  whose task starts" eventually 30 holds plain h2 monday
check "  and the displaced content is listed" eventually 10 has '_data\.before-' sb 1 volume inspect plain

check "a fence" sb 1 service update -q --label-add swarmbox.copy.fence=true db
check "a row" add_row db wednesday
check "  reaches the former home" eventually 30 has_copied 2 wednesday
check "the new home has a volume that no service uses" d 3 run --rm -v found:/data lab/box touch /data/rows
check "  and reports it" eventually 10 has '^found h3' sb 1 volume ls --format '{{.Name}} {{.Host}}'
"$LAB" cut 3
sb_kill 3
sb 3 worker --foreground=false &>/dev/null & # the command waits for a manager
check "it is cut off and its daemon restarts, and the task fails over" eventually 60 holds db h2 "monday tuesday wednesday"
check "  after its end there" is 0 running 3

check "a service needs that host's volume" create found --mount source=found,target=/data
check "  and waits" eventually 30 waits found "is down"
check "node rm names the volume" has "volume found is on h3" eval 'sb 1 node rm h3 2>&1'
check "  and the task still waits" eventually 10 waits found "was removed"
check "an import on another host" sb 1 volume import -q --node h2 found "$LAB_TMP/plain.tar"
check "  ends the wait" eventually 30 holds found h2 monday

check "a container that restarts in place" create kept --container-label swarmbox.restart=in-place \
	--mount "source=bound,target=/data,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=$DEVICE"
check "  waits, since the snapshot has set that volume's mark back" eventually 30 waits kept "an older state"
check "  until the operator accepts it" sb 1 volume forget bound --keep h2
check "  has its row" eventually 30 holds kept h2 monday
KEPT=$(d 2 ps -q -f name=kept)
sb_kill 1
mv "$DEVICE" "$DEVICE.disk" && mkdir "$DEVICE"
x 2 kill -KILL "$(d 2 inspect -f '{{.State.Pid}}' "$KEPT")"
check "without a manager, it notices another folder" eventually 30 has "task kept.* waits" sb 2 logs
check "  and stays down" always 2 is "" d 2 ps -q -f name=kept
rmdir "$DEVICE" && mv "$DEVICE.disk" "$DEVICE"
check "  until its own is back" eventually 30 is "$KEPT" d 2 ps -q -f name=kept
check "the manager returns" start 1

check "the manager takes tasks" available h1 active
check "  and a volume" eventually 20 sb 1 volume move -q plain h1
check "  with its task" eventually 30 holds plain h1 monday
(umask 077 && sb 1 backup -q "$LAB_TMP/backup" >"$LAB_TMP/key")
sb_kill 1
x 1 sh -c 'rm -rf /var/lib/swarmbox/*; docker ps -aq | xargs docker rm -f; docker volume rm plain' >/dev/null
check "a restore on a blank host" sb 1 restore --key-file "$LAB_TMP/key" "$LAB_TMP/backup"
check "  and a new swarm" sb 1 init --force-new-cluster --advertise-addr "$(address 1)"
check "  in which the task waits" eventually 60 waits plain "no longer has the data"
check "  for an import" sb 1 volume import -q plain "$LAB_TMP/plain.tar"
check "  and then has its row" eventually 30 holds plain h1 monday
lab_end
