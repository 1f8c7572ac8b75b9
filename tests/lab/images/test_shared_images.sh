#!/bin/bash
# Staging and production build one image name, in both of Docker's image stores. Each runs its own
# build, and an image that was put there by hand.
# shellcheck disable=SC2317,SC2329 # check calls the functions
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
hosts_of containerd classic || lab_end

c() { x "$h" timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
commit() { printf 'FROM lab/box\nENV EDITION=%s\n' "$1" >Dockerfile; }
# shellcheck disable=SC2016 # the container's shell expands it
edition() { c -p "$1" exec -T web sh -c 'echo $EDITION'; }
deploys() { c up -d && is "$1" edition shop; }
kept_tags() { d "$h" images -q swarmbox.invalid/kept | wc -l; }

mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
echo 'services: {web: {build: ., image: bakery, stop_signal: SIGKILL, network_mode: none,
  deploy: {update_config: {monitor: 1s}}}}' >compose.yaml

for h in 1 2; do
	check "host $h has a swarm" sb $h init --advertise-addr "$(address $h)"
	commit 2
	check "staging builds edition 2" c -p staging up -d --build
	commit 1
	check "production's first up builds its own image" deploys 1
	commit 3
	check "staging builds edition 3" c -p staging up -d --build
	check "  and production keeps its image" deploys 1
	commit 4
	check "production builds edition 4" c build
	commit 5
	check "  and then staging takes the name" c -p staging build
	check "  and dangling images are pruned" d $h image prune -f
	# shellcheck disable=SC2016 # the container's shell expands it
	check "production's one-off container has its build" \
		has '^4' c run --rm -T web sh -c 'echo $EDITION'
	check "  and so has its service" deploys 4
	commit 6
	check "a build by hand at the engine's socket" d $h build -q -t bakery .
	check "  counts" deploys 6
	commit 7
	check "a build by hand under another name" d $h build -q -t candidate .
	check "  is tagged at swarmbox's socket" api $h tag candidate bakery
	check "  and counts" deploys 7
	commit 8
	check "staging builds edition 8" c -p staging up -d --build
	check "  and its removal spares the name" \
		has 'image bakery stays: shop uses it' c -p staging down -v --rmi all
	check "  but production keeps its image" deploys 7
	check "the last project removes the name" has 'Removing image bakery' c down --rmi all
	check "  and no kept tag remains" is 0 kept_tags
done
lab_end
