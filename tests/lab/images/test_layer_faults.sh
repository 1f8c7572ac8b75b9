#!/bin/bash
# An image's way meets damage, a prune, a cut and full disks. It ends in a whole image or in a clear error,
# while the old version serves. STORES is as in test_layers.sh.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images/releases.sh
. "$LAB_TREE/tests/lab/images/releases.sh"
lab_begin 0
releases_begin "${STORES:-containerd,containerd,containerd}" || lab_end

meddle() { printf '%s\n' "${@:2}" >"$LAB_TMP/orders$1"; }
has_meddled() { is "" cat "$LAB_TMP/orders$1"; }
half_loaded() { d "$1" images --format '{{.Tag}}' | sed -n /^loading-/p; }
named() { d 1 run --rm --network none shop-web cat /version; }
ends_with() { has "^swarmbox: .*($1)" tail -1 ../said; }

for i in 1 2; do
	: >"$LAB_TMP/orders$i"
	x $i setsid -f python3 "$LAB_TREE/tests/lab/images/meddler.py" /run/meddler.sock /run/docker.sock \
		"$LAB_TMP/orders$i" >>"$LAB_TMP/meddler.log" 2>&1
	check "h$i has a meddler" eventually 10 x $i test -S /run/meddler.sock
done
check "a swarm" sb 1 init --advertise-addr "$(address 1)" --engine unix:///run/meddler.sock
check "  with a worker" join 2 --engine unix:///run/meddler.sock --token "$(token 1 worker)" "$(address 1)"
meddle 1 "broken $(d 1 image inspect -f '{{.Id}}' lab/box)"
check "a release, beside a broken image" release 1 || lab_end

for i in 1 2; do meddle $i damage; done
check "a layer is damaged once on each way" release 2
check "  so all layers follow" said ': 3 of 3 layers'
check "  also to the worker" has 'fetched 3 of 3' last_fetch
check "  and run" serves 2
for i in 1 2; do check "  h$i's image is whole" is_whole $i; done

meddle 1 damage damage
check "lasting damage fails" exits 1 release 3
check "  with its cause" ends_with "cannot send shop-web:latest: (the manager's engine says|a layer is damaged)"
check "  the name keeps its image" is 2 named
check "  and nothing stays behind" is "" half_loaded 1
meddle 1 cut cut
check "a cut upload fails" exits 1 release 3
check "  with its cause" ends_with "cannot send shop-web:latest: .*(broke|engine)"
check "  and the old version serves" serves 2
meddle 1
meddle 2 damage{,,,}{,,,}{,,,}
check "lasting damage on the worker fails" exits 1 release 3
check "  with its cause" said "from $(address 1): (the engine says|a layer is damaged)"
check "  and the old version serves there" is 2 versions shop_web 2
meddle 2 cut
check "the next release outlasts a cut" release 4
check "  and runs" serves 4

random_text 3000000 >vendor
check "new dependencies" eval 'head -2 Dockerfile >Base && d 3 build -qt base -f Base . && d 3 save base >../base.tar'
for i in 1 2; do
	check "  are on h$i in another image" d $i load -i ../base.tar
	meddle $i "prune base"
done
check "which is pruned during the release" release 5
check "  after the manager has counted on it" said ': 1 of 3 layers'
check "  the release runs" serves 5
for i in 1 2; do check "  h$i's image is whole" eval "has_meddled $i && is_whole $i"; done

# cut_fetch: waits until the worker has a part of the layer, and ends its sender.
cut_fetch() {
	local from senders
	from=$(wire_bytes 2 rx)
	eventually 60 eval "test \$(wire_bytes 2 rx) -gt $((from + 300000))" &&
		mapfile -t senders < <(x 1 pgrep -f '^swarmbox transfer') && x 1 kill -KILL "${senders[0]}"
}
random_text 4000000 >vendor
check "a slow link to the worker" "$LAB" delay 2 1 1
release 6 >/dev/null &
releasing=$!
check "  breaks during a layer" cut_fetch
check "  while the old version serves" is 5 versions shop_web 2
"$LAB" delay 2 0
wait $releasing || check "  the error names the link" said 'the connection broke'
check "the same release again" release 6
check "  runs, and is whole" eval 'serves 6 && is_whole 2'

# ---- room ----

lacks_room() { said "the $1's disk is almost full: the .* needs [0-9]+ MB, but only [0-9]+ MB are available; make room on the disk of $2"; }

head -c 8000000 /dev/urandom >vendor
check "the manager's engine has little room" shrink 1
check "  so a large layer fails" exits 1 release 7
check "  with one line" lacks_room receiver "$SMALL"
check "  before it travels" test "$SENT" -lt 200000
check "the worker's has little room" eval 'grow 1 && shrink 2'
check "  so it fails there" exits 1 release 7
check "  with one line" lacks_room receiver "$SMALL"
check "  before it travels" test "$GOT" -lt 500000
check "  while the old version serves" is 6 versions shop_web 2
check "with room, it runs" eval 'grow 2 && release 8 && serves 8'
check "the sender's data folder has less room than the image" x 1 mount -t tmpfs -o size=5m small /var/lib/swarmbox/copies
check "  which is enough for one line" eval 'release 9 && serves 9'
head -c 6000000 /dev/urandom >app/more
check "  but not for a large layer" exits 1 release 10
check "  as one line says" lacks_room sender /var/lib/swarmbox/copies

check "a second worker" eval 'laptop 3 down && join 3 --token "$(token 1 worker)" "$(address 1)"'
check "another image on the manager" build 1 other one
meddle 1 watch
check "  goes to both at once" sb 1 service create -q --name other --mode global --no-resolve-image other
check "  by one export after the other" has '^watch( begins ends){2,}$' xargs -a "$LAB_TMP/orders1"
lab_end
