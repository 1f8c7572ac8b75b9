#!/bin/bash
# A worker sends junk and bombs in place of layers. The manager refuses them, keeps nothing, and then
# takes the honest image, also with zstd. STORE is the manager's; the worker has containerd's.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
hosts_of "${STORE:=containerd}" containerd || lab_end
false_engine=$LAB_TREE/tests/lab/images/false_engine.py
registry=$("$LAB" ip 2):5000
export DOCKER_BUILDKIT=0 DOCKER_CONFIG=$LAB_TMP/login

forge() { echo "$*" >"$LAB_TMP/order"; }
# move SERVICE HOST: moves the service to host 1 or 2 by changing its constraint.
move() {
	sb 1 service update --force --update-monitor 1s --constraint-rm "node.hostname==h$((3 - $2))" \
		--constraint-add "node.hostname==h$2" "$1"
}
# create SERVICE IMAGE: creates the service on the worker.
create() { sb 1 service create -q --name "$1" --update-monitor 1s --with-registry-auth --constraint node.hostname==h2 "$2"; }
# stored: the manager's images, and the files in which its engine keeps blobs and archives.
stored() {
	d 1 images -aq --no-trunc | sort -u
	x 1 find /var/lib/docker -type f '(' -path '*.content/*' -o -path '/var/lib/docker/tmp/*' ')' | sort
}
# note_stored: saves the output of `stored` in $before. Fails while a retry of the refused task is
# writing to the engine.
note_stored() { before=$(stored) && not grep -E '/ingest/|/docker/tmp/' <<<"$before"; }
# refuses SERVICE WHY: checks that a move of the service to the manager fails with the reason WHY.
refuses() {
	exits 1 move "$1" 1 >"$LAB_TMP/said" 2>&1 && has "from $(address 2): $2" cat "$LAB_TMP/said" && return
	cat "$LAB_TMP/said"
	return 1
}
blames_worker() { refuses "$1" "layer [0-9]+ from the worker $worker $2"; }
# lose NAME: deletes the image, with all its tags, from the manager's engine.
lose() { d 1 rmi -f "$(d 1 image inspect -f '{{.Id}}' "$1")"; }
# to_zstd HOST NAME: replaces the image on that host with a copy whose layers are compressed with
# zstd.
to_zstd() { d "$1" save "$2" | python3 "$false_engine" zstd "$2" >"$LAB_TMP/zstd.tar" && d "$1" rmi "$2" && d "$1" load <"$LAB_TMP/zstd.tar"; }

forge
x 2 setsid -f python3 "$false_engine" /run/false.sock /run/docker.sock "$LAB_TMP/order" >"$LAB_TMP/false.log" 2>&1
check "the worker's false engine" eventually 10 x 2 test -S /run/false.sock
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with that worker" join 2 --engine unix:///run/false.sock --token "$(token 1 worker)" "$(address 1)" || lab_end
worker=$(sb 1 node inspect --format '{{.ID}}' h2)

# ---- a pushed image: the manager knows its diff ids ----

check "a pushed image runs on the worker" eval 'build 1 shop 1 && create shop shop && sb 1 image push shop'
if [ "$STORE" = containerd ]; then
	check "the manager keeps its layers in another image" eval "printf 'FROM shop\nENV A=1\n' | d 1 build -qt twin -"
	forge unnamed
	check "  and loses the pushed one" lose shop
	before=$(stored)
	check "junk for a layer that the engine has unpacked is refused" blames_worker shop "has the wrong digest"
	check "  and leaves nothing" eventually 30 is "$before" stored
	check "the manager loses those layers" eval 'd 1 rmi twin && d 1 image prune -f'
else
	forge gzip
	check "the manager loses it" lose shop
fi
for kind in plain gzip zstd bomb; do
	case $kind in
	zstd) why="is compressed with zstd, and no manager or registry has given its digest" ;;
	bomb) why="unpacks from 10 MB to at least 10240 MB" ;;
	*) why="has the wrong digest" ;;
	esac
	forge $kind
	[ $kind != plain ] || { lab_pause 3 && check "the engine is at rest" eventually 30 note_stored; }
	check "$kind is refused" blames_worker shop "$why"
	check "  and leaves nothing" eventually 30 is "$before" stored
done
forge
check "the honest image arrives" move shop 1
check "  and runs" is 1 versions shop 1
check "the service ends" sb 1 service rm shop

# ---- a registry's image that the manager gets from the worker, with the worker's diff ids ----

check "a registry" eval 'registry_start 2 && echo s3same | d 2 login -u me --password-stdin "$registry"'
check "  has an image with zstd" eval 'build 2 "$registry/blog:1" 2 && to_zstd 2 "$registry/blog:1" && d 2 push "$registry/blog:1"'
check "  which runs on the worker" create blog "$registry/blog:1"
check "the manager cannot reach the registry" x 1 iptables -I OUTPUT -p tcp --dport 5000 -j REJECT --reject-with tcp-reset
forge zstd
check "other zstd than the registry's is refused" blames_worker blog "has the wrong digest"
forge
check "the registry's own arrives" move blog 1
check "  and runs" is 2 versions blog 1
check "the service ends" sb 1 service rm blog

check "a registry's image on the worker" eval 'build 2 "$registry/wiki:1" 3 && d 2 push "$registry/wiki:1" &&
	x 1 iptables -F OUTPUT && create wiki "$registry/wiki:1" &&
	x 1 iptables -I OUTPUT -p tcp --dport 5000 -j REJECT --reject-with tcp-reset'
if [ "$STORE" = containerd ]; then # the classic store's layers cannot move to a small disk
	forge large lent
	check "the manager's engine has little room" shrink 1
	check "  so a layer with the right diff id is refused by its files' size" refuses wiki \
		"the receiver's disk is almost full: the image needs 12[0-9] MB"
	check "  until it has room" grow 1
fi
forge
check "the honest image arrives" move wiki 1
check "  and runs" is 3 versions wiki 1
check "the service ends" sb 1 service rm wiki

# ---- a pushed image with zstd returns from the worker ----

[ "$STORE" = containerd ] || lab_end
check "a pushed image with zstd runs on the worker" eval 'build 1 news 4 && to_zstd 1 docker.io/library/news:latest &&
	create news news && sb 1 image push news'
forge zstd
check "the manager loses it" eval 'lose news && d 1 image prune -f'
check "other zstd than the manager's is refused" blames_worker news "has the wrong digest"
forge
check "the manager's own arrives" move news 1
check "  and runs" is 4 versions news 1
lab_end
