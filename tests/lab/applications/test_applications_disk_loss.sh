#!/bin/bash
# WordPress keeps its post and its upload when disks and hosts are lost, and never shows its installer.
# The post is in a named volume, the upload in the image's anonymous one.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
. "$LAB_TREE/tests/lab/applications/visits.sh"
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
lab_begin 3
apps=(blog) ENTRY=1
VOLUMES=$("$LAB" dir 2)/docker/volumes

import_all() {
	local name
	for name in "${volumes[@]}"; do
		must "  $name is imported" sb 1 volume import -q "$@" "$name" "$LAB_TMP/$name.tar"
	done
}

check "images from Debian's packages" applications_images 1 2 3 || lab_end
must "a swarm" sb 1 init --advertise-addr "$(address 1)" --availability pause
must "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
must "the blog is prepared" blog_prepare
must "  and comes up" blog up --wait
must "  and answers" awaits blog_is_ready
"$LAB" crash 2 && cp -a "$VOLUMES" "$LAB_TMP/before-installing"
must "its host boots after a snapshot" boot 2
must "  it answers" awaits blog_is_ready
must "  and stores data" blog_fill
begin_visits
mapfile -t volumes < <(sb 1 volume ls -q)
for name in "${volumes[@]}"; do must "$name is exported" sb 1 volume export -q "$name" "$LAB_TMP/$name.tar"; done
must "a host with room joins" join 3 --token "$(token 1 worker)" "$(address 1)"

"$LAB" crash 2 && mv "$VOLUMES" "$LAB_TMP/newest"
must "the home boots without its disk" boot 2
both_wait "no longer has the data"
"$LAB" crash 2 && rm -r "$VOLUMES" && mv "$LAB_TMP/before-installing" "$VOLUMES"
must "it boots from the snapshot" boot 2
both_wait "an older state"
"$LAB" crash 2 && rm -r "$VOLUMES" && mv "$LAB_TMP/newest" "$VOLUMES"
must "it boots with its disk" boot 2
all_is_kept

must "two replicas" blog up --wait --scale wordpress=2
must "  and one again" blog up --wait --scale wordpress=1
all_is_kept

must "down" blog down
must "  another manager" sb 1 node promote h3
must "  answers" eventually 30 sb 3 node ls
MANAGER=3 must "  and up there" blog up --wait
must "  it is a worker again" sb 1 node demote h3
all_is_kept

must "the home is retired" sb 1 node update --availability drain --move-volumes h2
must "  leaves" sb 2 leave
must "  and only old data stays" not has waits sb 1 node rm --force h2
all_is_kept

"$LAB" crash 3
must "the new home is lost" has 'blog_db is on h3: blog_db waits' sb 1 node rm --force h3
must "  the manager takes tasks" sb 1 node update --availability active h1
import_all --node h1
all_is_kept

(umask 077 && sb 1 backup -q "$LAB_TMP/backup" >"$LAB_TMP/key")
sb_kill 1
x 1 sh -c 'rm -rf /var/lib/swarmbox/*; docker ps -aq | xargs docker rm -f; docker volume ls -q | xargs docker volume rm' >/dev/null
must "a restore on a blank host" sb 1 restore --key-file "$LAB_TMP/key" "$LAB_TMP/backup"
must "  and a new swarm" sb 1 init --force-new-cluster --advertise-addr "$(address 1)"
both_wait "no longer has the data"
import_all
all_is_kept

end_visits
lab_end
