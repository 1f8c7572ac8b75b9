#!/bin/bash
# Compose files (everyday/) whose containers mount on their binds, or whose sources are missing, give their
# clients the same as under Docker's Compose. Copies and backups leave those mounts alone.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
restic_find
if [ ! -c /dev/fuse ] || ! command -v fusermount3 >/dev/null; then
	unavailable "rclone's mounts" "/dev/fuse or fusermount3 is missing"
	lab_end
fi
lab_begin 2
# shellcheck source=tests/lab/compose/everyday.sh
. "$LAB_TREE/tests/lab/compose/everyday.sh"
PROJECTS=(rclone covered submount newlog forgotten)
FILES=("$LAB_TMP/everyday/app.conf" "$LAB_TMP/everyday/read.conf" /srv/host.conf)

need() { check "$@" || lab_end; }

# ---- the hosts ----

own_folders() {
	local path own
	for path in /srv /var/log; do
		own=$("$LAB" dir "$1")/own-${path##*/}
		mkdir "$own" && x "$1" mount --bind "$own" "$path" || return
	done
}
furnish_host() {
	x 1 sh -ec 'cd /srv && mkdir -p disk drive library/shelf shelf
		echo hidden >drive/hidden; echo book >library/book; echo volume >shelf/volume
		mount --bind drive drive; mount --make-private drive; mount --bind drive disk; mount --make-shared disk
		mount -t tmpfs none library/shelf; cp shelf/volume library/shelf'
}
rclone_image() {
	pack_programs "$(command -v fusermount3)" && mkdir "$LAB_TMP/root/remote" && echo film >"$LAB_TMP/root/remote/film" &&
		cp "$RCLONE" "$LAB_TMP/root/usr/local/bin" &&
		cp -L /lib/*-linux-gnu/lib{dl.so.2,pthread.so.0,resolv.so.2} "$LAB_TMP"/root/lib/*-linux-gnu &&
		tar -C "$LAB_TMP/root" -c . | image_import 1 - lab/apps
}

# ---- what clients get ----

ask() { get "$IP:$1/cgi-bin/a?$SRANDOM"; }
visit_rclone() { ask 8140 | grep film; }
visit_covered() { ask 8141 | grep guest; }
visit_submount() { ask 8142 | xargs | grep 'book guest volume'; }
visit_newlog() { ask 8143 | grep directory; }
visit_forgotten() { ask 8144 && ask 8145 && ask 8146; }

# `volume ls` makes the nodes examine their volumes first.
health() { sb 1 volume ls >/dev/null 2>&1; sb 1 health; }
starts() { for id in $(d 1 ps -q | sort); do d 1 inspect -f '{{.Name}} {{.State.StartedAt}}' "$id"; done; }
looked_starts() { health >/dev/null; starts; }
notices() { health | grep -c 'notice.*copies and backups omit'; }
copied_at() { sb 1 volume inspect "$1" | grep '"CopiedAt"'; }
saved_files() {
	local repository
	for repository in "$LAB_TMP"/offsite/folder/*/config; do
		repository=${repository%/config} repository=${repository##*/}
		restic_alone folder "$repository" find --json '*' | grep -o '"path":"[^"]*"'
	done
}
# alone NAME SERVICE: `up` of a project with that one service.
alone() { echo "services: {app: {image: lab/box, $2}}" >"$LAB_TMP/everyday/$1.yaml" && ours "$1" up -d; }

need "an image with rclone" rclone_image
need "each host has its own folders" eval 'own_folders 1 && own_folders 2'
need "h1 has files and disks" furnish_host

check "Docker's Compose runs all projects" each theirs up -d --wait
for example in "${PROJECTS[@]}"; do check "  $example serves" eventually 15 record "$example"; done
check "  and removes them" each theirs down -v
need "  and what it has created goes" x 1 rm -r /var/log/shop /srv/plugins /srv/remote "${FILES[@]}"

need "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
check "  runs all projects" each ours up -d --wait
compare_all
before=$(starts)
check "health names each mount once" eventually 20 is 3 notices
check "  and all is well" health
check "  and no container is stopped" always 10 is "$before" looked_starts
check "another up" each ours up -d --wait
check "  changes nothing" is "$before" starts

# ---- missing sources ----

check "a socket is refused" fails 'the socket /run/mysqld/mysqld.sock does not exist' \
	alone socket 'volumes: ["/run/mysqld/mysqld.sock:/db.sock"]'
check "  and so is create_host_path: false" fails '/var/log/none does not exist.*create_host_path' \
	alone strict 'volumes: [{type: bind, source: /var/log/none, target: /log, bind: {create_host_path: false}}]'
check "  and neither is created" x 1 test ! -e /run/mysqld -a ! -e /var/log/none
check "the user supplies the files" x 1 sh -ec 'for file; do rmdir "$file"; echo set >"$file"; done' - "${FILES[@]}"
check "  and runs up" ours forgotten up -d --wait
check "  which mounts them" is 'set set set' eval 'visit_forgotten | xargs'
check "  and all is well" eventually 20 health
check "a log folder with files goes" eval 'ours newlog stop && x 1 mv /var/log/shop /var/log/away'
ours newlog start >/dev/null 2>&1
check "  and health says so" eventually 30 has '/var/log/shop had files, but is now missing' health
check "  and it is not created" x 1 test ! -e /var/log/shop
check "  and returns" eval 'x 1 mv /var/log/away /var/log/shop && ours newlog up -d --wait'

# ---- ends and starts ----

PROJECTS=(rclone covered submount)
check "a restart" each ours restart
compare_all
check "down and up" eval 'each ours down && each ours up -d --wait'
compare_all
check "a killed container leaves its tmpfs" eval 'ours covered kill ram && x 1 test -e /srv/disk/guest'
check "  and starts again" ours covered up -d --wait
check "  and serves" is_as_recorded covered
check "rclone is killed" ours rclone kill cloud
check "  and health names its dead mount" eventually 20 has 'warning.*/srv/remote.*umount -l /srv/remote' health
check "  and that advice" eval 'x 1 umount -l /srv/remote && ours rclone up -d --wait && ours rclone restart player'
check "  brings the film back" is_as_recorded rclone
check "  and all is well" eventually 30 health

x 1 sh -c 'while umount -l /srv/disk; do :; done 2>/dev/null'
check "a disk that vanishes is noticed" eventually 30 has '(warning|critical).*/srv/disk' health
ours covered restart ram >/dev/null 2>&1
check "  and no container mounts in its place" always 5 x 1 test ! -e /srv/disk/guest
check "  until it is back" x 1 sh -c 'mount --bind /srv/drive /srv/disk && mount --make-shared /srv/disk'
check "  and the service runs" eventually 30 ours covered up -d --wait
check "  as before" is_as_recorded covered

# ---- copies and backups ----

need "a second node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and gets a copy of the library" eventually 30 copied_at /srv/library
check "  and of rclone's set" eventually 30 copied_at /srv/remote
before=$(copied_at /srv/remote)
check "  while the player reads and writes" always 10 visit_rclone
check "  and further copies" eventually 10 not is "$before" copied_at /srv/remote
check "  with the folder's files" x 2 grep -rq book /var/lib/swarmbox/copies
check "  but none of a container's mount" exits 1 x 2 sh -c 'grep -l guest /var/lib/swarmbox/copies/*/manifest'
check "  and no folder is created there" x 2 test ! -e /var/log/shop
check "backups are on" eval 'restic_image 1 && folder_start && offsite_enable --schedule @yearly --image "$RESTIC_IMAGE"'
check "  and rest" eventually 120 offsite_is_idle
check "a backup" offsite run
saved_files >"$LAB_TMP/saved"
check "  has the folder's files" grep library/book "$LAB_TMP/saved"
check "  and those of the host's disk" grep library/shelf/volume "$LAB_TMP/saved"
check "  but none of a container's mount" not grep -E '/(guest|film)"' "$LAB_TMP/saved"
check "  and all is well" eventually 20 health
check "a move names the mount" has 'a container has mounted /srv/remote' sb 1 volume move /srv/remote h2
sb 1 volume forget /srv/remote --warnings >/dev/null
check "a backup while nothing is mounted" eval 'ours covered stop && offsite run && ours covered up -d --wait'
check "  and the next one" offsite run
check "  have the hidden file" is 2 eval 'saved_files | grep -c disk/hidden'
check "a live backup" eval 'sb 1 service update -d --label-add swarmbox.backup=live submount_ram && offsite run'
check "  omits the mount, too" not has '/guest"' saved_files
check "a restore names the mount" has 'not restored.*a container has mounted /srv/disk' offsite restore /srv/disk

check "another project writes into a container's mount" alone db 'volumes: ["/srv/library/in ram/db:/db"]'
check "  and health warns" eventually 30 has 'warning.*a service writes to /srv/library/in ram' health
check "  and a backup fails" exits 1 offsite run
check "  with that reason" has 'its data may be in /srv/library/in ram' health
check "  until it declines backups" alone db 'labels: {swarmbox.backup: "off"}, volumes: ["/srv/library/in ram/db:/db"]'
check "  which ends the warning" eventually 30 is 3 notices
lab_end
