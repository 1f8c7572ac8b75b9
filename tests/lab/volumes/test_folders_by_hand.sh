#!/bin/bash
# A user replaces, deletes or unmounts a project's folder, and follows the advice.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

SHOP=/var/lib/docker/shop # each host has its own
cat >"$LAB_TMP/compose.yml" <<'END'
services:
  db: {image: lab/box, command: sleep 1000, stop_signal: SIGKILL, restart: always, volumes: ["./data:/data"]}
END
IN_SHOP=("$LAB" x 1 env -C "$SHOP" "PWD=$SHOP")
shell() { "${IN_SHOP[@]}" sh -c "$1"; }
shop() { "${IN_SHOP[@]}" timeout 90 "$SWARMBOX" "$@"; }
waits() { says "waiting: .*$1.*volume forget" TERM "${IN_SHOP[@]}" "$SWARMBOX" compose "${@:2}"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
x 1 install -D "$LAB_TMP/compose.yml" $SHOP/compose.yml
check "up" shop compose up -d || lab_end
check "  and a file" sb 1 service exec shop_db touch /data/monday

check "stop" shop compose stop
check "  and a restore by hand" shell 'mv data old && cp -a old data'
check "start takes that folder" shop compose start
check "  with its file" is monday sb 1 service exec shop_db ls /data
check "a rebuild under the running task" shell 'rm -r data && mkdir data && touch data/built'
check "  reaches it" eventually 40 eval 'sb 1 volume ls && is built sb 1 service exec shop_db ls /data'

check "stop" shop compose stop
check "  and a new checkout" shell 'rm -r data && mkdir data && touch data/.gitkeep'
check "start says why it waits" waits "another folder" start
check "  and so does up" waits "another folder" up -d
check "  and ps" has "Waiting: .*another folder" shop compose ps -a
check "  and service ps" has "another folder" sb 1 service ps --no-trunc shop_db
check "  and health blames no engine" has "shop_db runs 0 of 1 replicas\. See" sb 1 health
shell 'while [ ! -e finished ]; do echo >>data/monday; sleep 0.2; done' &
writer=$!
check "a slow restore starts no task" always 8 is 0 running 1
check "the user chooses that folder" shop volume forget ../shop/data --keep h1
shell 'touch finished' && wait $writer
check "  so the task has it" eventually 30 is monday sb 1 service exec shop_db ls /data
check "  and no loss is named" eventually 10 has "^All is well" sb 1 health

for habit in 'rm -r data' 'rm -r data && mkdir data'; do
	check "stop" shop compose stop
	check "  and $habit" shell "$habit"
	check "up says why it waits" waits "h1" up -d
	check "the user gives the data up" shop volume forget ./data
	check "  so the task writes" eventually 30 sb 1 service exec shop_db touch /data/tuesday
	check "  into the project's folder" is tuesday shell 'ls data'
done

# Two cases: a disk that is mounted over old files, and a disk that is mounted above the target of a
# symbolic link. The node notices before `up` that the second disk has disappeared.
for mount in 'mount --bind disk/db data' 'mount --bind disk mnt && rm -rf data && ln -s mnt/db data'; do
	check "down" shop compose down
	check "  and the swarm forgets the folder" shop volume rm ./data
	shell "umount -q data; mkdir -p disk/db mnt && touch disk/db/rows && $mount"
	check "up after $mount" shop compose up -d
	check "down" shop compose down
	check "  and the disk goes" shell 'umount -q mnt || umount data'
	[[ $mount != *mnt* ]] ||
		check "  health says so" eventually 20 eval 'sb 1 volume ls && has "mount its disk" sb 1 health'
	check "  up waits" waits h1 up -d
	check "the disk returns" shell "$mount"
	check "  and so does the task" eventually 30 is rows sb 1 service exec shop_db ls /data
done

check "down" shop compose down
check "  and the swarm forgets the folder" shop volume rm ./data
check "a folder in an overlay's lower layer" shell 'mkdir upper work && umount mnt &&
	mount -t overlay -o lowerdir=disk,upperdir=upper,workdir=work none mnt'
check "up" shop compose up -d
check "  the task empties it" sb 1 service exec shop_db rm /data/rows
check "  and starts on it again" shop compose restart

x 2 install -D /dev/null $SHOP/mnt/db/mine # ./data is a link to that folder
check "copies to a host with files at that path" sb 1 service update -d --copy-every 1s shop_db
check "  get a warning" eventually 30 has "warning +project shop cannot fail over to h2: $SHOP/mnt/db has files" sb 1 health
x 2 rm -r $SHOP
check "  until these are gone" eventually 30 not has "has files" sb 1 health

shell 'mkdir -p new/data && touch new/data/fresh && sed -i s,./data:,./new/data:, compose.yml'
check "a stack names another folder of that name" shop stack deploy -d --yes --resolve-image never -c compose.yml shop
check "  and gets it" has "$SHOP/new/data" sb 1 service inspect -f '{{json .Spec.TaskTemplate.ContainerSpec.Mounts}}' shop_db

shell 'sed -i "s,:/data,&:ro," compose.yml'
for project in one two three; do
	check "project $project only reads a folder" shop compose -p $project up -d
	check "  and runs beside it" is h1 sb 1 service ps --format '{{.Node}}' ${project}_db
done
for verb in inspect rm forget; do
	check "volume $verb names an empty name" has "volume '' not found" sb 1 volume $verb ""
done
lab_end
