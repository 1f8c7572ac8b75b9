#!/bin/bash
# A folder in a project's own folder behaves like a named volume: it is moved, pruned, imported,
# cloned twice and deleted, also on a host that returns later. `compose df` shows what is left.
# shellcheck source=tests/lab/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restic.sh"
restic_find
lab_begin 2
cd "$LAB_TMP" || exit 1

OWN=/var/lib/swarmbox-projects
UPLOADS=$OWN/shop/project/uploads
mkdir -p shop/uploads && echo logo >shop/uploads/logo
cat >shop/compose.yml <<'END'
services:
  web:
    image: lab/box
    command: sh -c 'seq 100000; sleep 1000'
    stop_signal: SIGKILL
    volumes: ["./uploads:/uploads", "db:/db"]
volumes: {db: {}}
END
git -C shop init -q && git -C shop add . && git -C shop -c user.name=lab -c user.email=lab@example.org commit -qm first
compose() { x 1 env -C "$LAB_TMP/shop" "PWD=$LAB_TMP/shop" timeout 120 "$SWARMBOX" compose "$@"; }
inside() { sb 1 service exec "$1_web" sh -c "$2"; }
usage() { sb 1 compose -p shop df --format '{{.Host}} {{.Type}} {{.Name}} {{.Mount}} {{.Bytes}}'; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "up with an own folder" compose up -d --folders=swarm --home h1 || lab_end
check "  and an upload" inside shop 'dd if=/dev/urandom of=/uploads/photo bs=1000 count=2000'
check "a move" compose move h2
check "df has the data" eventually 20 has '^h2 data shop:./uploads web:/uploads 2[0-9]{6}$' usage
check "  the old data" has '^h1 old data shop:./uploads web:/uploads 2[0-9]{6}$' usage
check "  the image" has '^h2 image lab/box:latest +[0-9]{6,}$' usage
check "  and the logs" eventually 20 has '^h2 logs +[0-9]{7}$' usage
check "a prune" sb 1 volume prune --force
check "  deletes the files on the former home" is '' x 1 find $OWN -name photo -o -name logo
check "  and spares the present data" inside shop 'test -s /uploads/photo'

check "an export" eval 'sb 1 volume export shop:./uploads >uploads.tar'
check "  and its import" eval 'sb 1 volume import shop:./uploads <uploads.tar'
check "  keep the replaced files as old data" has '^uploads.before-' x 2 ls $OWN/shop/project

s3_start 0
check "restic's image" restic_image 1 2
check "backups" eval 'offsite_enable && eventually 120 offsite_is_idle && offsite run'
check "staging" compose -p staging up -d --folders=swarm --home h1
for turn in first second; do
	check "a test writes to staging" inside staging 'touch /uploads/test'
	check "the $turn clone" offsite restore --stack shop --as staging
	check "  replaces its files" eventually 20 is $'logo\nphoto' inside staging 'ls /uploads'
done

check "a folder in use is not deleted" fails "is used by shop_web" sb 1 volume rm --yes shop:./uploads
check "a move back" compose move h1
check "down -v lists the folder" has '^h1 +web:/uploads +own folder +shop:./uploads' compose down -v
check "  and spares it" x 1 test -s $UPLOADS/photo
check "a script must confirm" has "add --yes" exits 1 sb 1 volume rm shop:./uploads </dev/null
check "  or the files stay" x 1 test -s $UPLOADS/photo
x 1 sh -c "mkdir -p /var/lib/docker/other && touch /var/lib/docker/other/file &&
	ln -s /var/lib/docker/other $UPLOADS/link"
sb_kill 2
check "df names a host that is down" eventually 60 has "h2 does not answer" exits 1 usage
check "  which the managers notice" eventually 60 has ' h2 +Down' sb 1 node ls
check "volume rm" has "remains on h2" sb 1 volume rm --yes --force shop:./uploads
check "  deletes all of the project's files" is staging x 1 ls -A $OWN
check "  but follows no link" x 1 test -e /var/lib/docker/other/file
check "the host returns" sb 2 worker --foreground=false
check "  and deletes its old data" eventually 30 is '' x 2 ls -A $OWN
check "  and the swarm forgets the folder" eventually 30 not has "shop:./uploads" sb 1 volume ls
check "the next up begins afresh" compose up -d --folders=swarm
check "  with the release's files" is logo inside shop 'ls /uploads'

check "down" compose -p staging down
STAGED=$OWN/staging/project/uploads
check "a container outside the swarm" d 1 create --name other -v $STAGED:/u lab/box true
check "  keeps the folder" fails "another container uses" sb 1 volume rm --yes $STAGED
# A container's removal makes the node list its folders, so the link must be there by then.
x 1 sh -c "mv $OWN/staging/project /var/lib/docker/moved && ln -s /var/lib/docker/moved $OWN/staging/project"
d 1 rm other >/dev/null
check "a link on the way is refused" fails "is a symbolic link" sb 1 volume rm --yes $STAGED
check "  and its target stays" x 1 test -s /var/lib/docker/moved/uploads/photo
lab_end
