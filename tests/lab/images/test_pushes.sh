#!/bin/bash
# Pushed images on Docker's classic image store, on containerd's, and across them: they outlive a
# build, a prune and the host that built them.
# shellcheck disable=SC2317,SC2329 # check calls the functions
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0

pushed_id() { sb "$1" service inspect --format '{{json .Spec.TaskTemplate.ContainerSpec.Labels}}' shop | grep -oE '[0-9a-f]{64}'; }
own_tags() { d "$1" images --format '{{.Tag}}' swarmbox.invalid/image; }
holders() { for host in 1 2 3; do own_tags "$host"; done | grep -c "pushed-$1"; }
has_two_holders() { test "$(holders "$1")" -ge 2; }
fetches() { sb "$1" logs | awk '/image shop:latest: fetched/ { n++ } END { print n + 0 }'; }
image_count() { d "$1" images -aq | sort -u | wc -l; }
signal_workers() { for host in 2 3; do x "$host" pkill "-$1" -x swarmbox; done; }
place() { sb "$1" service update -q --constraint-rm "node.hostname==h$2" --constraint-add "node.hostname==h$3" shop; }

pushes() {
	local one two images
	check "init" sb 1 init --advertise-addr "$(address 1)"
	for i in 2 3; do check "worker $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
	images="$(image_count 2) $(image_count 3)"
	check "a build" build 1 shop one
	check "a quiet create prints only the id" is 1 eval 'sb 1 service create -q --name shop --mode global \
		--update-failure-action rollback --restart-delay 1s shop 2>&1 | wc -l'
	check "a push" sb 1 image push -q shop
	check "runs everywhere" is "one one one" versions shop 1 2 3
	check "and has travelled once" is "1 1" echo "$(fetches 2) $(fetches 3)"
	one=$(pushed_id 1)
	check "a broken build" build 1 shop broken false
	for i in 1 2; do check "the task on host $i restarts" crash_task $i shop; done
	check "with the pushed version" is "one one one" versions shop 1 2 3
	check "which has not travelled again" is 1 fetches 2
	check "the broken push is rolled back" has 'rolled back' sb 1 image push -q shop
	check "to the good version" eventually 20 is "one one one" versions shop 1 2 3
	check "the service ends" sb 1 service rm shop
	check "and the workers remove what they have fetched" eventually 130 eval \
		"is '$images' echo \"\$(image_count 2) \$(image_count 3)\""
	check "the manager keeps its build" eventually 40 eval 'is "" own_tags 1 && d 1 inspect shop'

	check "another build" build 1 shop one
	check "runs on its host" has 'using the local image$' sb 1 service create --name shop --constraint node.hostname==h1 shop
	check "is pushed" sb 1 image push -q shop
	one=$(pushed_id 1)
	check "and gets a second copy" eventually 20 has_two_holders "$one"
	check "the next version" build 1 shop two
	check "is pushed, too" sb 1 image push -q shop
	two=$(pushed_id 1)
	check "and copied" eventually 20 has_two_holders "$two"
	check "the manager is pruned" d 1 system prune -af
	signal_workers STOP
	check "and restarts" eval 'sb_kill 1 && start 1'
	check "a rollback gets the version from a worker" eventually 20 sb 1 service rollback -d shop
	check "which returns late" always 11 is two versions shop 1
	signal_workers CONT
	check "and runs it" eventually 30 is one versions shop 1
	check "which two nodes hold again" eventually 20 has_two_holders "$one"

	check "three managers" sb 1 node promote h2 h3
	check "the service moves" place 1 1 3
	check "the image's name has a base again" "$LAB" image
	check "a third version" build 1 shop three
	check "runs there" sb 1 image push -q shop
	check "a broken version" build 1 shop broken false
	check "is pushed without a rollback" eval 'sb 1 service update -d --update-failure-action pause shop &&
		sb 1 image push -d shop'
	check "and fails" eventually 30 has paused sb 1 service inspect --pretty shop
	check "its node is pruned" d 3 system prune -af
	check "and the good version returns" eventually 30 has_two_holders "$(sb 1 service inspect \
		--format '{{json .PreviousSpec.TaskTemplate.ContainerSpec.Labels}}' shop | grep -oE '[0-9a-f]{64}')"
	check "the building host is lost" "$LAB" crash 1
	check "a rollback" eventually 30 sb 2 service rollback -d shop
	check "runs the good version" eventually 30 is three versions shop 3
}

for stores in ${STORES:-classic,classic,classic containerd,containerd,classic classic,containerd,containerd}; do
	IFS=, read -ra each <<<"$stores"
	! hosts_of "${each[@]}" || pushes
done
lab_end
