#!/bin/bash
# A prune through swarmbox's socket spares the volumes and images that services need. API version
# 1.41 takes named volumes on each engine.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

prune() { x 1 curl -sSg -X POST --unix-socket /run/swarmbox/docker.sock "http://swarm/v1.41/volumes/prune${1:-}"; }
folder_of() { d 1 volume inspect -f "{{.Mountpoint}}" "$1"; }

check "the service starts" start 1
check "a volume" d 1 volume create early
check "outside a swarm, the engine prunes" has '"early"' prune
if ! has Podman d 1 version >/dev/null; then check "  also its builder's cache" api 1 builder prune -f; fi
check "init" sb 1 init
check "a service" sb 1 service create -q --name db --mount source=data,target=/d lab/box sleep 999
check "  writes" sb 1 service exec db touch /d/mark
check "  and is scaled to 0" sb 1 service scale db=0
check "  so no container has its volume" eventually 20 is "" d 1 ps -aq
check "other volumes" eval 'd 1 volume create --label k=v labelled && d 1 volume create plain'
check "  one with data" x 1 sh -c "head -c 5000 /dev/zero >$(folder_of labelled)/f"
check "a filter chooses" is '{"VolumesDeleted":["labelled"],"SpaceReclaimed":5000}' prune '?filters={"label":["k=v"]}'
check "a wrong filter is refused" has "invalid filter 'name'" prune '?filters={"name":["plain"]}'
check "a prune takes the rest" is '{"VolumesDeleted":["plain"],"SpaceReclaimed":0}' prune
check "the service starts again" sb 1 service scale db=1
check "  with its data" sb 1 service exec db ls /d/mark
check "the service is removed" sb 1 service rm db
check "  with its container" eventually 20 is "" d 1 ps -aq
check "a new one" sb 1 service create -d --name db --constraint node.labels.db==1 --mount source=data,target=/d lab/box sleep 999
check "  waits for the volume's host" eventually 20 has "its volume is on" sb 1 service ps --no-trunc db
check "  and the node has heard of it" sb 1 service create -q --name later lab/box sleep 999
check "a prune spares that volume, too" has '"SpaceReclaimed":0' prune
check "  with its data" x 1 test -e "$(folder_of data)/mark"

# make_image NAME: an image with a file of its own.
make_image() { echo "$1" >"$LAB_TMP/f" && tar -C "$LAB_TMP" -c f | d 1 import - "$1"; }
has_image() { has "$1" d 1 images; }
check "two images" eval 'make_image rubbish && make_image needed'
check "  one for a service without tasks" sb 1 service create -d --name idle --replicas 0 needed true
check "a plain prune of images" api 1 image prune -f
check "  spares those with a name" has_image rubbish
check "a prune of all images names what it takes" has '^deleted: ' api 1 image prune -af
check "  the unused one" not has_image rubbish
check "a prune of everything" eval 'make_image rubbish && api 1 system prune -af --volumes'
check "  takes that, too" not has_image rubbish
check "  and spares the service's image" has_image needed
check "  and the volume" x 1 test -e "$(folder_of data)/mark"
check "  and a task still starts" sb 1 service scale later=2

mkdir "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1
echo 'services: {db: {image: declares, command: [/busybox, sleep, "999"], stop_signal: SIGKILL}}' >compose.yaml
cp "$(command -v busybox)" .
check "an image with a VOLUME" eval 'tar c busybox | d 1 import -c "VOLUME /d" - declares'
check "  in which a project writes" eval 'sb 1 compose up -d && sb 1 compose exec -T db /busybox touch /d/mark'
loose=$(d 1 inspect -f '{{range .Mounts}}{{.Name}}{{end}}' "$(d 1 create declares true)")
check "the project stops, and containers are pruned" eval 'sb 1 compose stop && d 1 container prune -f'
check "a plain prune takes another container's volume" has "^${loose:-none}$" api 1 volume prune -f
check "  and spares the project's" eval 'x 1 timeout $((20 + PATIENCE_S)) "$SWARMBOX" compose up -d &&
	sb 1 compose exec -T db /busybox ls /d/mark'
lab_end
