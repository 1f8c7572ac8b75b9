#!/bin/bash
# WordPress keeps its post and its upload through a rejoin, a move from behind NAT and a failover, and never
# shows its installer. The post is in a named volume, the upload in the image's anonymous one.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
. "$LAB_TREE/tests/lab/applications/visits.sh"
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
lab_begin 3
apps=(blog) ENTRY=1
VOLUMES=$("$LAB" dir 2)/docker/volumes COPIES=/var/lib/swarmbox/copies

runs_on() { is "$1"$'\n'"$1" sb 1 stack ps -f desired-state=running --format '{{.Node}}' blog; }
nat() { x 2 "$WIRE_TABLES" "$1" INPUT -p tcp --dport 2377 -j DROP; }

check "images from Debian's packages" applications_images 1 2 3 || lab_end
must "a swarm" sb 1 init --advertise-addr "$(address 1)" --availability pause
must "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
must "the blog is prepared" blog_prepare
must "  and comes up" blog up --wait
must "  and answers" awaits blog_is_ready
must "  and stores data" blog_fill
begin_visits
must "a host with room joins" join 3 --token "$(token 1 worker)" "$(address 1)"

must "down" blog down
"$LAB" crash 2 && mv "$VOLUMES" "$LAB_TMP/disk"
must "  the home boots without its disk" boot 2
blog up -d &>"$LAB_TMP/up" &
deploy=$!
must "  after up, the database waits" eventually 60 has 'blog_db.* waits.*no longer has the data' sb 1 health
# Wait for the network before the crash. test_torn_network.sh covers a crash while Docker creates a
# network.
must "  and the published port has its network" eventually 30 d 2 network inspect 0-ingress
"$LAB" crash 2 && rm -r "$VOLUMES" && mv "$LAB_TMP/disk" "$VOLUMES"
must "  it boots with its disk" boot 2
wait $deploy
all_is_kept

must "the home leaves" sb 2 leave
must "  is removed" has 'blog_db is on h2' sb 1 node rm --force h2
must "  and joins again" join 2 --token "$(token 1 worker)" "$(address 1)"
all_is_kept

must "the home takes no connections" nat -I
x 3 sh -c "mkdir -p $COPIES && mount -t tmpfs -o size=2m none $COPIES"
must "  a move to a full host fails" fails "almost full" sb 1 volume move -q blog_db h3
must "  and the blog has its data" blog_has_data
must "  with room" eventually 30 x 3 umount $COPIES
must "  its volumes move" sb 1 node update --availability drain --move-volumes h2
all_is_kept
must "  on the other host" runs_on h3
nat -D

must "the former home is active" sb 1 node update --availability active h2
for service in blog_db blog_wordpress; do
	must "$service is copied, with a fence" sb 1 service update -q --copy-every 20s \
		--label-add swarmbox.copy.wait=30s --label-add swarmbox.copy.fence=true $service
	must "  to that host" awaits has "on h2" sb 1 service ps -f desired-state=running $service
done
"$LAB" cut 3
must "the home is cut off, and the tasks fail over" awaits runs_on h2
must "  after their end there" is 0 running 3
must "  with the data" awaits blog_has_data
"$LAB" heal 3
must "  also when it is back" eventually 60 has 'h3 +Ready' sb 1 node ls
must "  the data stays" blog_has_data

end_visits
lab_end
