#!/bin/bash
# This version refuses a swarm of 0.7, and a worker of 0.7 under the last release. Each refusal names the step,
# and stops no container.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

git -C "$LAB_TREE" cat-file -e "$RELEASE" 2>/dev/null ||
	{ unavailable "older swarms" "they need git's history ('git fetch --unshallow')"; lab_end; }
OLDER=$RELEASE_0_7
binary_of() { echo "${BUILD:-$LAB_TREE/build}/$1/build/swarmbox"; }
for commit in "$OLDER" "$RELEASE"; do
	[ -x "$(binary_of "$commit")" ] || check "$commit builds" "$LAB_TREE/tests/lab/previous" "$commit" || lab_end
done
older() { x "$1" "$(binary_of "$OLDER")" "${@:2}"; }
last() { x "$1" "$(binary_of "$RELEASE")" "${@:2}"; }
# becomes I COMMAND: restarts host I's daemon with the binary that COMMAND (older, last or sb) runs.
becomes() { sb_kill "$1" && "$2" "$1" manager --foreground=false; }
containers() { d 2 ps -q | x 2 xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'; }
new=$(version_new new)

check "a daemon of 0.7 is left" eval 'older 1 init && older 1 leave --force'
check "  init refuses it" fails "older version, which would not encrypt" sb 1 init
sb_kill 1

check "a swarm of 0.7" older 1 init --advertise-addr "$(address 1)" || lab_end
worker_token=$(older 1 swarm join-token -q worker)
check "  with a worker" older 2 join --advertise-addr "$(address 2)" --token "$worker_token" "$(address 1)" || lab_end
check "  and a fenced volume" older 1 service create -q --name db --constraint node.role==worker \
	--mount source=data,target=/data --copy-every 5s --label swarmbox.copy.wait=60s \
	--label swarmbox.copy.fence=true lab/box sleep 1000 || lab_end
before=$(containers)
check "its upgrade fails the trial, and names the step" \
	has "failed: .*too old for 'upgrade': install the new version on all managers" older 1 upgrade --hold-level "$new"
check "  the manager keeps its version" eventually 20 is "$OLDER" version_running 1

check "a worker is upgraded too early" becomes 2 sb
check "  the leader shows the step" eventually 30 has "h2 *Disconnected .the swarm is too old" older 1 node ls
check "  and so does the worker" has "too old for its swarmbox" sb 2 health
check "  it goes back" becomes 2 older
check "  and is ready" eventually 30 has "h2 *Ready" older 1 node ls

check "a second manager joins" older 3 join --advertise-addr "$(address 3)" \
	--token "$(older 1 swarm join-token -q manager)" "$(address 1)"
check "  and votes" eventually 30 has "h3 *Ready .*Reachable" older 1 node ls
check "  it gets this version first" becomes 3 sb
check "  the old leader shows the step" eventually 30 has "h3 *Disconnected .the swarm is too old" older 1 node ls
check "  it goes back" becomes 3 older
check "  and is demoted" eventually 30 older 1 node demote h3
check "  and removed" eventually 30 older 1 node rm --force h3

check "the manager gets the last release" becomes 1 last
check "the trial fails while the level is held" eventually 30 \
	has "failed: the swarm has level 6, and this version needs level 7" last 1 upgrade --node h1 "$new"
check "  the hold ends" eventually 20 last 1 swarm update --hold-level=false
check "  and the level rises" eventually 30 has "Level: 7" last 1 info
check "the trial fails for the older worker" eventually 30 \
	has "failed: it would refuse node h2, whose swarmbox is too old" last 1 upgrade --node h1 "$new"
check "  the manager keeps its version" eventually 20 is "$RELEASE" version_running 1

check "the manager gets this version by hand" becomes 1 sb
check "  the worker logs the refusal" eventually 30 has "this swarmbox is too old: install the managers' version here" older 2 logs
check "  its fence is lifted" eventually 30 not x 2 test -e /run/swarmbox/fences
echo "services: {app: {image: lab/box, deploy: {replicas: 0}}}" >"$LAB_TMP/stack.yaml"
check "a command of 0.7 cannot deploy" fails "this client is too old" older 1 stack deploy -c "$LAB_TMP/stack.yaml" late
check "  one of the last release can" last 1 stack deploy -c "$LAB_TMP/stack.yaml" late
check "the worker gets this version" becomes 2 sb
check "  and is ready" eventually 30 has "h2 *Ready" sb 1 node ls
check "  with its fence" eventually 30 x 2 test -e /run/swarmbox/fences
check "its container has run all the time" is "$before" containers
lab_end
