#!/bin/bash
# A project's folders and anonymous volumes keep their tasks, and are listed, exported and moved.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

# Each host has its own /var/lib/docker and /usr. The project lies in another folder on each.
TOP=/var/lib/docker/projects
DATA=$TOP/1/shop/data
cat >"$LAB_TMP/compose.yml" <<'END'
x-box: &box {image: lab/box, command: sleep 1000, stop_signal: SIGKILL, restart: always}
services:
  db: {<<: *box, volumes: ["./data:/data", "/run/shop:/sockets"]}
  app: {<<: *box, volumes: ["/run/shop:/sockets"]}
  web: {<<: *box, volumes: ["/data"]}
END
# at HOST ARG...: swarmbox in that host's project.
at() { x "$1" env -C "$TOP/$1/shop" PWD="$TOP/$1/shop" timeout 60 "$SWARMBOX" "${@:2}"; }
add_row() { sb 2 service exec "$1" sh -c "echo $2 >>/data/rows"; }
rows() { sb 2 service exec "$1" sh -c 'xargs </data/rows'; }
hosts_of() { sb 2 service ps -f desired-state=running --format '{{.Node}}' "$@" | sort -u; }
kept() {
	check "  the folder has its row" eventually 40 is folder rows shop_db.1
	check "  on $1, with all who share a path" is "$1" hosts_of shop_db shop_app
	check "  the anonymous volume has its row" eventually 40 is volume rows shop_web.1
}

x 1 mkdir /run/shop
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a manager joins" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a worker joins" join 3 --token "$(token 1 worker)" "$(address 1)"
for i in 1 2; do x $i install -D "$LAB_TMP/compose.yml" "$TOP/$i/shop/compose.yml"; done
check "up of two services" at 1 compose up -d db web || lab_end
add_row shop_db folder && add_row shop_web volume
check "  and of all" at 1 compose up -d || lab_end
kept h1
check "the folder is listed" has "^$DATA +h1 +[0-9.]+k?B +shop_db" sb 2 volume ls
check "  but not for scripts" not has / sb 2 volume ls -q
check "  and has no mark" is rows x 1 ls -A "$DATA"
check "up on another manager names the host" has "db uses $DATA on h1" at 2 compose up -d --yes
check "scaling up" at 2 compose up -d --scale db=2 --scale web=2
kept h1
check "  the second replica has a volume of its own" is "" sb 2 service exec shop_web.2 ls /data
check "down" at 1 compose down
check "  and up elsewhere" at 2 compose up -d || lab_end
kept h1
check "stack deploy of the same file" at 2 stack deploy --yes --resolve-image never -c compose.yml shop
kept h1
check "  and up again" at 2 compose up -d
kept h1

check "export" at 1 volume export -q ./data "$LAB_TMP/data.tar"
add_row shop_db mistake
check "import" sb 2 volume import -q "$DATA" "$LAB_TMP/data.tar"
kept h1
check "  the displaced folder is listed" eventually 10 has "h1 .* in $DATA.before-" sb 2 volume inspect --pretty "$DATA"
for i in 2 3; do x $i install -D /dev/null "$DATA/mine"; done
check "a move never replaces files" has "has files on the target" sb 2 volume move "$DATA" h3
check "  which stay" is mine x 3 ls "$DATA"
x 3 rm -r "$TOP"
check "a drain moves all to a host that can take it" sb 2 node update --availability drain --move-volumes h1
kept h3
check "  the old folder stays" is folder x 1 cat "$DATA/rows"
check "the swarm forgets that one" sb 2 volume rm "$DATA" --node h1
check "  without deleting it" is folder x 1 cat "$DATA/rows"

"$LAB" crash 3 && "$LAB" boot 3 && x 3 mv "$TOP" "$TOP.disk"
check "the host boots without the folder's disk" sb 3 worker --foreground=false
check "  so the task waits" eventually 40 has "critical +volume $DATA: h3 no longer has" sb 2 health
check "  and creates no empty folder" always 3 not x 3 test -e "$DATA"
x 3 rm -rf "$TOP" && x 3 mv "$TOP.disk" "$TOP"
kept h3

check "the host leaves" sb 3 leave
check "  and node rm names the project" has "project shop: its data is on h3.*forget --stack shop" sb 2 node rm --force h3
x 3 sh -c 'rm -rf /var/lib/swarmbox/*'
check "  it joins with a new data directory" join 3 --token "$(token 1 worker)" "$(address 1)"
kept h3
check "down" at 2 compose down
check "  and then down -v" at 2 compose down -v
check "  delete the anonymous volumes" is "" sb 2 volume ls -q
check "  but not the folder" is folder x 3 cat "$DATA/rows"

x 3 mkdir /usr/db
create() { sb 2 service create -d --no-resolve-image --restart-delay 1s --stop-signal KILL "$@" lab/box sleep 1000; }
check "a service with a bind gets a warning" has "swarmbox.volume.keep=true" \
	create --name free --mount type=bind,source=/usr/db,target=/data
check "  and is removed, as no other host could run it" sb 2 service rm free
check "the label keeps it" create --name held --container-label swarmbox.volume.keep=true \
	--mount type=bind,source=/usr/db,target=/data
check "  on the host that has the folder" eventually 40 add_row held monday
check "  which a drain names" has "/usr/db of held stays on h3" sb 2 node update --availability drain --wait h3

check "a stack with an anonymous volume" at 2 stack deploy -d --resolve-image never -c compose.yml old
check "  and a row" eventually 30 add_row old_web volume
check "  keeps that volume" eventually 30 has "^old_web.anonymous" sb 2 volume ls -q
check "up takes it over" at 2 compose -p old up -d
check "  with the row" eventually 30 is volume rows old_web
check "the next up replaces the stack's network" has "has new settings" at 2 compose -p old up -d
x 2 touch "$TOP/2/shop/data/rows"
check "down" at 2 compose -p old down
x 2 rm -r "$TOP/2/shop/data"
check "up starts afresh after the user has deleted the folder" at 2 compose -p old up -d
check "  and finds the volume" eventually 30 is volume rows old_web
lab_end
