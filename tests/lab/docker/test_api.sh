#!/bin/bash
# What tools for Docker's swarm rely on, with CLI 29: a network has one identity on every node, a
# connected container resolves services, and settings reach the kernel.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cli=$("$LAB_TREE/tools/pinned" docker 2>&1) || { unavailable "CLI 29" "$cli"; lab_end; }
PATH=${cli%/*}:$PATH
lab_begin 2
MAC=02:11:11:11:11:11

ask() { x "$1" curl -s -m 60 -H 'Content-Type: application/json' --unix-socket /run/swarmbox/docker.sock "http://d$2" "${@:3}"; }
task() { d "$1" ps -q -f "label=com.docker.swarm.service.name=$2"; }
network_of() { api "$1" inspect -f '{{.NetworkSettings.Networks.an.NetworkID}}' "$(task "$1" web)"; }
identity() { api "$1" network inspect -f '{{.Id}} {{.Scope}} {{.Driver}}' "$2"; }
listed() { api "$1" network ls --no-trunc --format '{{.ID}} {{.Scope}} {{.Driver}}' "${@:2}"; }
events() { api "$1" events --since 1h --until "$(date +%s.%N)" -f "network=$id" -f event=connect --format '{{.Actor.ID}} {{.Actor.Attributes.type}}' | sort -u; }
reaches() { api "$1" exec "$2" timeout 5 wget -qO- "$3/cgi-bin/who"; }

check "a swarm" eval 'sb 1 init && join 2 --token "$(token 1 worker)" "$(address 1)"'
id=$(api 1 network create -d overlay --attachable an)
check "a task on each node" api 1 service create -d --no-resolve-image --name web --mode global --network an --stop-grace-period 0s lab/box
for i in 1 2; do
	check "host $i: its container has the swarm's id" eventually 10 is "$id" network_of $i
	check "which is an overlay of the swarm" is "$id swarm overlay" identity $i "$id"
	check "also by the engine's id" is "$id swarm overlay" identity $i "$(d $i network inspect -f '{{.Id}}' an)"
	check "and in lists" is "$id swarm overlay" listed $i -f "id=$id" -f driver=overlay -f scope=swarm
	check "but not among the local ones" is "" listed $i -f scope=local -f 'name=^an$'
	check "containers are found by it" is "$(task $i web)" api $i ps -q -f "network=$id"
	[[ ${LAB_ENGINE:-} = *podman* ]] || check "and so are events" is "$id overlay" events $i
done
check "events can be a JSON sequence" has $'^\x1e\\{' ask 2 "/events?since=1&until=$(date +%s.%N)" -H 'Accept: application/jsonl;q=0.5, application/json-seq'
check "the end of a long query counts" has '"ServiceStatus"' ask 1 "/services?a=$(printf %070000d 0)&status=true"
check "a network counts its addresses" has '"10.*/24":\{"IPsInUse":6,"DynamicIPsAvailable":250\}' ask 1 /v1.52/networks/an
check "a local network keeps its name" eval 'api 1 network create dup && fails "already exists" api 1 network create -d overlay dup'

check "a container with its own MAC address" api 2 run -d --name mac --network "name=an,mac-address=$MAC" lab/box
check "has it" is $MAC api 2 exec mac cat /sys/class/net/eth0/address
check "and the other host reaches it" eventually 10 reaches 1 "$(task 1 web)" mac
check "a node's MAC address is named" has 'MacAddress .* has no effect' api 2 create --network name=an,mac-address=02:5b:0a:4d:00:0b lab/box

check "two containers in a local network" eval 'api 2 network create own &&
	api 2 run -d --name proxy --network own lab/box && api 2 run -d --name near --network own lab/box'
before=$(api 2 exec proxy cat /etc/resolv.conf)
check "one joins the swarm's network" api 2 network connect --alias door an proxy
check "and shows its alias" has door api 2 inspect -f '{{.NetworkSettings.Networks.an.Aliases}}' proxy
check "it resolves a service" eventually 10 reaches 2 proxy web
[[ ${LAB_ENGINE:-} = *podman* ]] || check "and still its neighbour" eventually 10 reaches 2 proxy near
check "the other host reaches it" eventually 10 reaches 1 "$(task 1 web)" door
check "it leaves" api 2 network disconnect an proxy
check "with its former servers" eventually 10 is "$before" api 2 exec proxy cat /etc/resolv.conf

check "a network can go with its last container" eval 'api 1 network create -d overlay --attachable short &&
	api 1 run -d --name last --network short lab/box && has "in use" api 1 network rm short && api 1 rm -f last &&
	is 0 api 1 network inspect -f "{{len .Containers}}" short && api 1 network rm short'

if [[ ${LAB_ENGINE:-} != *podman* ]]; then
	profile=$(base64 -w0 <<<'{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir","mkdirat"],"action":"SCMP_ACT_ERRNO"}]}')
	check "a service with a seccomp profile" has '^\{"ID":"[a-z0-9]*"\}$' ask 1 /services/create -d '{"Name":"strict","TaskTemplate":{
		"Placement":{"Constraints":["node.role==manager"]},
		"ContainerSpec":{"Image":"lab/box","Privileges":{"Seccomp":{"Mode":"custom","Profile":"'"$profile"'"}}}}}'
	check "runs" eventually 10 has . task 1 strict
	check "and cannot make a folder" fails 'not permitted' api 1 exec "$(task 1 strict)" mkdir /tmp/a
	check "its log outlasts its container" eval 'd 1 rm -f "$(task 1 strict)" && api 1 service logs strict'
fi

if [[ ${LAB_ENGINE:-} != *podman* ]]; then
	echo '{"labels": ["late=yes"]}' >"$("$LAB" dir 2)/etc-docker/daemon.json"
	check "the engine reloads its labels" x 2 sh -c 'kill -HUP "$(cat /run/docker.pid)"'
	check "and the swarm notices" eventually 25 has h2 api 1 node ls -f label=late=yes
	check "a locked manager knows the engine's folder" eval 'sb 1 swarm update --autolock && sb_kill 1 TERM && start 1 &&
		has "\"DockerRootDir\":\"/.*\"LocalNodeState\":\"locked\"" ask 1 /info'
fi
lab_end
