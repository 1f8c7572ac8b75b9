#!/bin/bash
# Hard links in a volume that spans several file systems, and a volume whose folder is a symbolic link:
# through an export, an import, a move and a failover.
. "$(dirname "$0")/../lib.sh"
lab_begin 3
DISK=/run/big

folder() { d "$1" volume inspect -f '{{.Mountpoint}}' "$2"; }
# files HOST FOLDER: each file's content and number of names.
files() { x "$1" sh -ec 'cd $0; for f in a/one a/two b/one b/two c/one; do echo $(cat $f; stat -c %h $f); done' "$2" | xargs; }
WHOLE="a 2 a 2 b 2 b 2 c 1"
# fill VOLUME: creates the volume on host 2, with hard links in three tmpfs mounts. Each tmpfs
# numbers its inodes from the same start, as btrfs subvolumes do.
fill() {
	d 2 volume create "$1" && x 2 sh -ec 'cd $0; for n in a b c; do
		mkdir $n; mount -t tmpfs $n $n; echo $n >$n/one; [ $n = c ] || ln $n/one $n/two; done
		touch -r a/one b/one c/one; [ $(stat -c %i a/one) = $(stat -c %i b/one) ]' "$(folder 2 "$1")" && listed "$1"
}
listed() { eventually 10 has "^$1\$" sb 1 volume ls -q; }
# linked VOLUME TARGET: creates a volume on host 1 whose folder is a symbolic link to TARGET.
linked() { d 1 volume create "$1" && x 1 sh -ec 'rmdir $0; ln -s $1 $0' "$(folder 1 "$1")" "$2" && listed "$1"; }
serve() { sb 1 service create -q --no-resolve-image --name "$1" --stop-signal KILL --mount "source=$1,target=/v" "${@:2}" lab/box sleep 1000; }

check "init" sb 1 init --advertise-addr "$(address 1)"
worker_token=$(token 1 worker)
check "a worker joins" join 2 --token "$worker_token" "$(address 1)"
check "and another" join 3 --token "$worker_token" "$(address 1)"

check "different files with one inode number" fill moved
check "  are in use" serve moved
check "  and cannot move" has 'stays on h2.*is a mount point inside' sb 1 volume move moved h3
check "  until they are on one file system" x 2 sh -ec 'cd $0; for n in a b c; do
	cp -a $n plain; umount $n; cp -a plain/. $n; rm -r plain; done' "$(folder 2 moved)"
check "a move" sb 1 volume move moved h3
check "  keeps contents and links" is "$WHOLE" files 3 "$(folder 3 moved)"
check "more such files" fill copied
check "  are copied" serve copied --copy-every 1s --label swarmbox.copy.wait=1s --constraint node.role==worker
check "  to the other worker" eventually 20 has 'on h3, ' sb 1 service ps copied
check "an export" sb 1 volume export copied "$LAB_TMP/v.tar"
mkdir "$LAB_TMP/v" && tar -C "$LAB_TMP/v" -xf "$LAB_TMP/v.tar"
check "  keeps contents and links" is "$WHOLE" files 1 "$LAB_TMP/v"
"$LAB" crash 2

check "a larger disk" x 1 sh -ec "mkdir $DISK; mount -t tmpfs big $DISK; cd $DISK; mkdir db db.new db.old
	echo earlier >db/f; touch db.new/mine db.old/mine; ln -s db/ alias"
check "  to which a volume links" linked db $DISK/alias
check "an import" sb 1 volume import db "$LAB_TMP/v.tar"
check "  keeps the link" is $DISK/alias x 1 readlink "$(folder 1 db)"
check "  fills its target" is "$WHOLE" files 1 $DISK/db
check "  keeps the earlier content on that disk" is earlier x 1 sh -c "cat $DISK/db.before-*/f"
check "  and spares the user's folders" x 1 ls $DISK/db.new/mine $DISK/db.old/mine
check "an exchange is interrupted" x 1 sh -ec "cd $DISK; mv db db.swarmbox-old; mkdir db; touch $(folder 1 db).next"
check "  and undone before a task starts" serve db
check "  which sees the data" is b sb 1 service exec db cat /v/b/two
check "the volume moves away" sb 1 volume move db h3
check "  with its task" eventually 10 is b sb 1 service exec db cat /v/b/two
check "  changes" sb 1 service exec db sh -c 'echo later >/v/f'
check "  and returns" sb 1 volume move db h1
check "  to that disk" is later x 1 cat $DISK/db/f
check "a link to a mount point" linked top $DISK
check "  gets new content" sb 1 volume import top "$LAB_TMP/v.tar"
check "  and keeps the former content inside" eval "x 1 sh -c 'cat $DISK/.swarmbox-old-data/data.before-*/db/f' | grep later"
check "a link to a missing disk" linked away /run/unmounted/db
check "  is not replaced" has 'mount its disk' sb 1 volume import away "$LAB_TMP/v.tar"

check "a failover" eventually 60 has 'h3  *Running  *Running' sb 1 service ps copied
check "  keeps contents and links" is "$WHOLE" files 3 "$(folder 3 copied)"
lab_end
