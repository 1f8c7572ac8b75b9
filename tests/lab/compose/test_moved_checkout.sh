#!/bin/bash
# A checkout that its user has renamed needs no option. For any other directory, `up` asks. An edit
# in a folder that the project has left on this host fails the command.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 2
TOP=/var/lib/docker/users # the host's own
DISK=$TOP/disk

# at FOLDER ARG...: compose in that folder of host 1.
at() { x 1 env -C "$TOP/$1" "PWD=$TOP/$1" timeout 200 "$SWARMBOX" compose --progress quiet "${@:2}"; }
on_host() { x 1 env -C "$TOP" sh -ec "$1"; }
fresh() { x 1 git clone -q "$PWD" "$TOP/$1"; }
folders() { sb 1 volume ls --format '{{.Name}}' | sed "s,^$TOP/,," | sort | xargs; }
# uses FOLDER: the container has the data, and writes to that checkout.
uses() {
	is "rows table" inside "echo $1 >/data/mark && cat /data/rows /db | xargs" && is "$1" on_host "cat $1/data/mark"
}
follows() {
	at "$1" up -d --wait >"$LAB_TMP/said" 2>&1
	has "has moved to $TOP/$1/data" cat "$LAB_TMP/said" && not has "data remains" cat "$LAB_TMP/said" && uses "$1"
}
is_confirmed() { is_refused "$1" missing && at "$1" up -d --wait --folders=checkout && uses "$1"; }
is_refused() { fails "which is $2: .*--folders=checkout" at "$1" up -d; }

project origin/shop ./data:/data ./db:/db ./logs:/logs ./conf:/conf
mkdir data && echo tracked | tee data/README conf >/dev/null && commit .
x 1 mkdir -p $DISK && x 1 mount -t tmpfs disk $DISK
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a project" eval 'fresh a/shop && on_host "touch a/shop/db" && at a/shop up -d --wait'
inside 'echo rows >/data/rows && echo table >/db'
check "  which uses its checkout" uses a/shop

# ---- moves ----

check "a stopped project goes to another disk" eval 'at a/shop stop && on_host "mv a/shop disk/"'
check "  up asks, as these are other directories" is_confirmed disk/shop
check "  with all folders and files" eventually 20 is "disk/shop/conf disk/shop/data disk/shop/db disk/shop/logs" folders
check "  and all is well" eventually 20 sb 1 health
check "  a rollback keeps the new paths" eval 'at disk/shop rollback && uses disk/shop && not x 1 test -e $TOP/a/shop'
check "  and up goes on there" eval 'at disk/shop up -d --wait && uses disk/shop'
check "it moves back while it runs" on_host "mv disk/shop a/"
check "  up asks" is_confirmed a/shop
check "its parent is renamed while it runs" on_host "mv a b"
check "  and the node has noticed" eventually 30 has "a/shop/data was deleted" sb 1 volume ls
check "  up follows" follows b/shop
check "it moves after down" eval 'at b/shop down && on_host "mv b c"'
check "  up follows" eval 'at c/shop up -d --wait && uses c/shop'
check "an empty folder takes the old place" eval 'at c/shop stop && on_host "mv c d && mkdir -p c/shop/data"'
check "  run follows" is rows eval 'at d/shop run --rm -T app cat /data/rows 2>/dev/null'
check "  and so does up" eval 'at d/shop up -d --wait && uses d/shop'

# ---- no moves ----

check "a copy" eval 'on_host "cp -a d copy" && has "uses $TOP/d/shop/data" at copy/shop up -d --wait'
check "  leaves the project its folder" uses d/shop
check "the checkout is set aside" eval 'at d/shop stop && on_host "mv d aside" && fresh clone/shop'
on_host "touch clone/shop/db && mkdir clone/shop/logs"
check "  a clone has only tracked and empty files" is_refused clone/shop missing
check "  so the project keeps its folder" has "$TOP/d/shop/data" sb 1 service inspect shop_app
check "  and an older copy is not the moved checkout" is_refused copy/shop missing
check "  until the data comes" follows aside/shop

check "it moves to the other disk" eval 'at aside/shop stop && on_host "mv aside/shop disk/" && is_confirmed disk/shop'
check "  which is unmounted" eval 'at disk/shop stop && x 1 mkdir $TOP/away && x 1 mount --bind $DISK $TOP/away && x 1 umount $DISK'
check "  an older copy is refused" is_refused copy/shop missing
check "  and the disk returns" eval 'x 1 mount --bind $TOP/away $DISK && at disk/shop up -d --wait && uses disk/shop'
check "down" at disk/shop down

# ---- two similar projects ----

project origin/pair ./data:/data ./pages:/pages:ro
mkdir pages && echo page >pages/index && ln -s index pages/home # a link keeps the folder a bind
sed -i 's/restart: always/&, deploy: {update_config: {failure_action: rollback, monitor: 5s}}/' compose.yml && commit .
rows_of() { at "$1" exec -T app cat /data/rows; }
for name in one two; do
	check "project $name" eval "fresh p/$name && at p/$name up -d --wait && on_host 'echo $name >p/$name/data/rows'"
done
check "both move while they run" on_host "mv p q"
check "  one follows" eval 'at q/one up -d --wait && is one rows_of q/one'
check "  the other's first release fails" eval 'on_host "sed -i s/sleep/missing/ q/two/compose.yml" && exits 1 at q/two up -d --wait'
check "  and is undone on the moved data" eventually 30 is two rows_of q/two
check "  with the moved files that it only reads" is page at q/two exec -T app cat /pages/home
check "  not on a new folder" not x 1 test -e $TOP/p/two
check "both end" eval 'at q/one down && at q/two down'

# ---- copies and backups ----

check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
project origin/blog ./data:/data
sed -i 's/restart: always/&, deploy: {labels: {swarmbox.copy: 2s}}/' compose.yml && commit .
copy_of() { sb 1 volume inspect "$TOP/$1/data" | grep -o '"CopiedAt"'; }
check "a project with a copy" eval 'fresh e/blog && at e/blog up -d --wait && inside "echo rows >/data/rows"'
check "  on the worker" eventually 30 copy_of e/blog
check "  and with backups" eval 'restic_image 1 && folder_start && offsite_enable --schedule @yearly --image "$RESTIC_IMAGE"'
check "  which rest" eventually 120 offsite_is_idle
check "it moves" eval 'at e/blog stop && on_host "mv e f" && has "has moved" at f/blog up -d --wait'
check "  the copy follows" eventually 30 copy_of f/blog
check "  so does the backup" eval 'offsite run && has "$TOP/f/blog/data" sb 1 offsite ls'
check "  and nothing is wrong" eventually 30 sb 1 health
check "  a notice names the old copy" has "notice .*volume rm $TOP/e/blog/data" sb 1 health
check "  which its advice deletes" eval 'sb 1 volume rm $TOP/e/blog/data && eventually 30 not has e/blog sb 1 volume ls'
check "its data goes to the worker" sb 1 volume move "$TOP/f/blog/data" h2
check "  and the container's writes are no edits" eval 'at f/blog up -d --wait && at f/blog restart'
check "  but an edit that keeps the file's time is" on_host "cp -p f/blog/data/rows old && cp -p old f/blog/data/rows"
for command in "up -d" restart start; do
	check "    for $command" fails "data/rows has changed here since its move to h2" eval "at f/blog $command"
done
check "    until it is confirmed" eval 'at f/blog up -d --keep-host-files && at f/blog restart'
check "a moved checkout leaves the data on the worker" eval 'on_host "mv f g" && has "uses $TOP/f/blog/data on h2" at g/blog up -d --wait'
check "  with its rows" is rows inside 'cat /data/rows'
lab_end
