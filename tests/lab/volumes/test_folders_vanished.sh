#!/bin/bash
# A checkout vanishes under its containers, as after a CI job. A folder with a mount inside is neither
# moved nor replaced.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

SHOP="/var/lib/docker/my shop" # each host has its own
cat >"$LAB_TMP/compose.yml" <<'END'
name: shop
services:
  web: &app {image: lab/box, stop_signal: SIGKILL, restart: always, volumes: ["./Caddyfile:/Caddyfile"]}
  db: {<<: *app, volumes: ["./data:/data"]}
END
shell() { x 1 env -C "$SHOP" sh -c "$1"; }
shop() { x 1 env -C "$SHOP" "PWD=$SHOP" timeout 120 "$SWARMBOX" "$@"; }
check_out() { x 1 install -D "$LAB_TMP/compose.yml" "$SHOP/compose.yml" && shell 'echo site >Caddyfile && mkdir data && touch data/.gitkeep'; }
containers() { d 1 ps -q | sort; }
health() { sb 1 volume ls >/dev/null 2>&1; sb 1 health; } # the list makes the nodes look

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check_out
check "up" shop compose up -d || lab_end
before=$(containers)

shell 'mkdir data/media && mount -t tmpfs none data/media && touch data/media/picture && tar -cf ../empty.tar -T /dev/null'
inside='data/media is a mount point inside.*unmount it first'
check "an import refuses a mount inside" fails "$inside" shop volume import -q ./data ../empty.tar
check "  and so does a move" has "$inside" shop volume move ./data h2
check "  which has copied nothing" not x 2 test -e "$SHOP/data/media"
check "  or stopped" is "$before" containers
check "  and the disk is in its place" is picture shell 'ls data/media'
shell 'umount data/media'
for name in data Caddyfile; do check "the warning about $name ends" shop volume forget ./$name --warnings; done

x 1 rm -r "$SHOP"
for name in Caddyfile data; do
	check "health warns of $name" eventually 20 has "warning +$SHOP/$name was deleted.*still runs.*Put it back" health
done
check "  and the containers keep running" always 5 is "$before" containers
check "  with their file" is site sb 1 service exec shop_web cat /Caddyfile
check_out
check "a new checkout mends the file" eventually 20 not has Caddyfile eval 'health || true'
check "  but its placeholder is no data" eventually 20 has "another folder" sb 1 volume inspect "$SHOP/data"
check "  and stops nothing" always 5 is "$before" containers
check "  nor can it be chosen meanwhile" fails "shop_db still runs on the former" shop volume forget ./data --keep h1 --force
shell 'touch data/rows'
check "a folder with files takes over" eventually 40 is rows sb 1 service exec shop_db ls /data
check "  and all is well" eventually 20 health

shell 'rm -r data'
check "the folder goes again" eventually 20 has "data was deleted" health
check "the advice" shop volume forget --force ./data
check "  lets the task write" eventually 30 sb 1 service exec shop_db touch /data/afresh
check "  into the project's folder" is afresh shell 'ls data'

shell 'mv data away'
check "a moved folder" eventually 20 has "data was deleted or moved" health
x 1 kill -9 "$(d 1 inspect -f '{{.State.Pid}}' "$(d 1 ps -q -f name=shop_db)")"
check "  lets no container start again" eventually 30 has "^critical .*put it back" health
check "  on an empty one" not shell 'test -e data'
shell 'mv away data'
check "  until it is back" eventually 30 is afresh sb 1 service exec shop_db ls /data
lab_end
