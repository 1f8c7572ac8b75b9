#!/bin/bash
# Folders within folders, and paths that are only read, in moves and failovers: no file is lost or
# hidden, and no task starts on an empty folder.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

TOP=/var/lib/docker/mnt # each host has its own
FRESH='(less than a|[0-9]) seconds? ago +[^ (]' # a copy in `volume ls` that is recent, and not "(former)"
# start NAME VOLUME=TARGET...: a service on h2, with folders and ties whose paths lie below $TOP.
start() {
	local kept='' mounts=() mount volume
	for mount in "${@:2}"; do
		volume=${mount%=*}
		kept+=${kept:+$'\n'}${volume/\//$TOP/}
		mounts+=(--mount "type=bind,source=$TOP/${volume#*/},target=${mount#*=}")
	done
	sb 1 service create -q --name "$1" --no-resolve-image --restart-delay 1s --stop-signal KILL \
		--constraint node.role==worker --label "swarmbox.origin=$H2" \
		--container-label "swarmbox.folders=$kept" "${mounts[@]}" lab/box sleep 1000
}
inside() { sb 1 service exec "$1" sh -c "$2"; }
files() { inside "$1" "cd $2 && find . -type f | sort | xargs"; }
host_of() { sb 1 service ps -f desired-state=running --format '{{.Node}}' "$@" | sort -u; }

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "a worker joins" join $i --token "$(token 1 worker)" "$(address 1)"; done

# Two projects on h1. The third service of the first one reads a path that only h3 has, too.
x 1 install -D /dev/null /usr/books/one && x 3 install -D /dev/null /usr/books/one && x 2 mkdir -p /usr/books
x 1 install -D /dev/stdin $TOP/shop/compose.yml <<END
x-box: &box {image: lab/box, command: sleep 1000, stop_signal: SIGKILL}
services:
  one: {<<: *box, volumes: ["one:/data"]}
  write: {<<: *box, volumes: ["/usr/srv:/srv"]}
  read: {<<: *box, volumes: ["/usr/books:/books:ro"]}
volumes: {one: {}}
END
x 1 install -D /dev/stdin $TOP/blog/compose.yml <<END
x-box: &box {image: lab/box, command: sleep 1000, stop_signal: SIGKILL}
services:
  write: {<<: *box, volumes: ["/usr/srv/blog:/blog"]}
  read: {<<: *box, volumes: ["/usr/srv/pages:/pages:ro"]}
END
x 1 install -D /dev/null /usr/srv/pages/index
for project in shop blog; do check "up" sb 1 compose -f $TOP/$project/compose.yml up -d || lab_end; done
inside blog_write 'touch /blog/post'
check "a drain moves two projects that share a tree" sb 1 node update --availability drain --move-volumes h1
check "  to the one host that takes all" eventually 30 is h3 host_of shop_one shop_write shop_read blog_write blog_read
check "  without a detour" not x 2 test -e /usr/srv
check "  with their files" eventually 20 is "./blog/post ./pages/index" files shop_write /srv
check "  also where they are only read" eventually 20 is ./index files blog_read /pages
inside blog_write 'touch /blog/next'
check "  in one tree" is "./blog/next ./blog/post ./pages/index" files shop_write /srv
x 1 install -D /dev/stdin $TOP/wiki/compose.yml <<END
services:
  write: {image: lab/box, command: sleep 1000, stop_signal: SIGKILL, volumes: ["/usr/srv/wiki:/wiki"]}
END
check "a third project begins in that tree" sb 1 compose -f $TOP/wiki/compose.yml up -d
check "  and gets no folder on the host of its deploy" not x 1 test -e /usr/srv/wiki
inside wiki_write 'touch /wiki/page'
check "the outer folder gets a copy" sb 1 service update -d --copy-every 1s shop_write
check "  with the inner ones" eventually 30 has "/usr/srv/wiki +h3 .* h2, $FRESH" sb 1 volume ls
check "  but a path that is only read cannot follow" has "shop_write +runs on .*/usr/books" \
	sb 1 node update --availability drain --dry-run h3
check "  until its service is gone" sb 1 service rm shop_read
check "  so a plain drain" sb 1 node update --availability drain h3
check "  takes their services along" eventually 60 is ./page eval 'is h2 host_of wiki_write && files wiki_write /wiki'
inside wiki_write 'touch /wiki/later'
check "  in one tree" eventually 30 is "./blog/next ./blog/post ./pages/index ./wiki/later ./wiki/page" files shop_write /srv
check "  also where it is only read" eventually 30 is ./index files blog_read /pages
check "the host is active again" sb 1 node update --availability active h3
for project in shop blog wiki; do check "down" sb 1 compose -f $TOP/$project/compose.yml down; done

H2=$(sb 1 node inspect -f '{{.ID}}' h2)

x 2 install -D /dev/null $TOP/media/films/old
x 2 mkdir -p $TOP/media/tv $TOP/a/b
x 3 mkdir -p $TOP/media/films
check "a service writes within a path that it reads" start play /media/tv=/tv shop:/media=/media || lab_end
check "  and another one within its own folder" start nest /a=/a /a/b=/b || lab_end
inside play 'touch /tv/new' && inside nest 'touch /a/outer /b/inner && ln /b/inner /b/linked'

check "a drain to a host with empty folders there" exits 2 sb 1 node update --availability drain --move-volumes h2
check "  leaves the node active" is active sb 1 node inspect -f '{{.Spec.Availability}}' h2
check "  and a second move names the path" has "read $TOP/media, which has no files on the target: copy" \
	sb 1 volume move $TOP/media/tv h3
check "  the task runs on" is "./films/old ./tv/new" files play /media
check "the nested folders have moved" is h3 host_of nest
check "  with each file once" eventually 20 is "./b/inner ./b/linked ./outer" files nest /a
inside nest 'touch /b/second'
check "they move back" sb 1 volume move $TOP/a/b h2
check "  and are still one tree" eventually 20 is "./b/inner ./b/linked ./b/second ./outer" files nest /a
x 3 touch $TOP/media/films/old
check "with the files, the path moves" sb 1 volume move $TOP/media/tv h3
check "  and has both" eventually 20 is "./films/old ./tv/new" files play /media
x 2 rm -r $TOP/media/films
check "the swarm's own files do not count" has "no files on the target" sb 1 volume move $TOP/media/tv h2
x 3 rm -r $TOP/media/films && x 2 rm -r $TOP/media
check "a path without other files moves" sb 1 volume move $TOP/media/tv h2
check "  and has the folder" eventually 20 is ./tv/new files play /media
check "  the service is removed" sb 1 service rm play

x 2 mkdir -p $TOP/photos $TOP/disk && x 2 touch $TOP/disk/cat && x 2 mount --bind $TOP/disk $TOP/photos
x 3 mkdir -p $TOP/photos
check "a gallery reads a disk" start gallery /a/b=/b shop:/photos=/photos || lab_end
first=$(x 2 docker ps -q -f name=gallery)
x 2 umount $TOP/photos
check "  which is missing at its next start" sb 1 service update -d --force gallery
check "  so it waits" eventually 30 has "$TOP/photos has no files on h2: mount its disk" sb 1 health
check "  and does not start" always 3 is "" x 2 sh -c "docker ps -q -f name=gallery | sed /$first/d"
check "  after its first container has ended" is "" x 2 docker ps -q -f name=gallery
x 2 mount --bind $TOP/disk $TOP/photos
check "  until the disk is back" eventually 30 is ./cat files gallery /photos

check "copies" sb 1 service update -d --copy-every 1s --label-add swarmbox.copy.wait=1s nest
check "  get a warning" eventually 30 has "shares the volumes of nest.1 cannot fail over to h3: its tasks read $TOP/photos" sb 1 health
x 2 rm -r $TOP/a/b
check "a deleted inner folder returns from the copy" eventually 90 eval \
	'sb 1 volume ls && x 2 test -e $TOP/a/b/second && is ./cat files gallery /photos'
inside nest 'touch /b/third'
check "  and is copied again" eventually 30 has "$TOP/a +h2 .* h3, $FRESH" sb 1 volume ls
check "  without a new obstacle" always 4 has "its tasks read $TOP/photos" sb 1 health
"$LAB" crash 2
check "the other service fails over" eventually 60 is "./b/inner ./b/linked ./b/second ./b/third ./outer" files nest /a
check "  and the gallery waits" eventually 10 has "gallery.1 waits: $TOP/photos has no files on h3: copy them" sb 1 health
x 3 touch $TOP/photos/cat
check "  until it has files" eventually 30 is ./cat files gallery /photos
check "  beside the other one" is "./inner ./linked ./second ./third" files gallery /b
lab_end
