#!/bin/bash
# Two projects that declare one network give their clients the same as under Docker's Compose, with its
# warnings, on two nodes. Then what only a swarm's socket does with networks: aliases, and a worker's view.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
COMPOSE=''
pinned_find COMPOSE docker-compose
lab_begin 2

# project NAME SERVICE [NETWORK'S KEYS [SERVICE'S KEYS]]: writes a project whose one service is in
# the shared network `proxy`.
project() {
	cat >"$LAB_TMP/$1.yaml" <<-END
		services:
		  $2: {image: lab/box, stop_signal: SIGKILL, networks: [proxy], ${4:-}
		    command: [sh, -c, 'echo $1 >/www/index.html; exec httpd -f -h /www']}
		networks:
		  proxy: {name: proxy, ${3:-}}
	END
}
theirs() { x 1 "$COMPOSE" -p "$1" -f "$LAB_TMP/$1.yaml" "${@:2}"; }
ours() { sb 1 compose -p "$1" -f "$LAB_TMP/$1.yaml" "${@:2}"; }
network() { $SOCKET 1 network ls -q --filter name=proxy; }
reaches() { eventually 15 is "$3" "$TOOL" "$1" exec -T "$2" wget -qO- "http://$4"; }
quietly() { "$@" 2>/dev/null; }
foreign='a network with name proxy exists but was not created'

# share_network: runs the same steps for either Compose or swarmbox, as $TOOL and $SOCKET select.
share_network() {
	local id
	project edge front 'ipam: {config: [{subnet: 10.93.0.0/24}]}'
	project shop web '' "$1"
	check "$TOOL: the first project creates the network" not has "$foreign" "$TOOL" edge up -d
	id=$(network)
	check "  the second is warned" has "$foreign for project .*shop.*Set .external: true. to use" "$TOOL" shop up -d
	check "  and is reached" reaches edge front shop web
	check "  run reaches the first" is edge quietly "$TOOL" shop run --rm -T web wget -qO- http://front
	check "  the creator's down leaves the network" has 'still in use' "$TOOL" edge down
	check "  it returns" "$TOOL" edge up -d
	check "  and is reached" reaches shop web edge front
	check "  the guest's down" "$TOOL" shop down
	check "  leaves the same network" is "$id" network
	check "  the creator's down" "$TOOL" edge down
	check "  removes it" is '' network
	check "  a user's network" eventually 15 $SOCKET 1 network create "${@:2}" proxy
	check "  is used with a warning" has "$foreign by compose" "$TOOL" shop up -d
	check "  and outlasts down" eval '"$TOOL" shop down && $SOCKET 1 network rm proxy'
}

TOOL=theirs SOCKET=d
share_network ''
# Where swarmbox differs on purpose.
project blog news 'ipam: {config: [{subnet: 10.92.0.0/24}]}'
project preview front
check "Compose ignores another subnet" eval 'theirs edge up -d && theirs blog up -d'
check "  gives two projects one name" theirs preview up -d
check "  and leaves the network if its creator goes first" eval 'theirs edge down && theirs blog down && theirs preview down && d 1 network rm proxy'

TOOL=ours SOCKET=api
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  ready nodes" eventually 10 has 'h2 +Ready' sb 1 node ls
on_worker='deploy: {placement: {constraints: [node.role==worker]}},'
share_network "$on_worker" -d overlay --attachable

both_at_once() {
	ours edge up -d &
	local job=$! status=0
	ours shop up -d || status=1
	wait "$job" && return "$status"
}
project edge front
check "two first deploys at once" both_at_once
check "  share the network" reaches edge front shop web
check "another subnet is refused" fails 'network proxy, .* does not have the subnet 10.92.0.0/24' ours blog up -d
project preview web
check "a preview is refused" fails 'both be "web" in network proxy.*external: true' ours preview up -d
project preview web 'external: true'
check "  the advice works" eval 'ours preview up -d && ours preview down'
check "stack deploy is refused" fails 'does not belong to stack blog' sb 1 stack deploy --resolve-image never -c "$LAB_TMP/blog.yaml" blog

id=$(api 1 network inspect -f '{{.Id}}' proxy)
check "a worker finds a network by the start of its id" is proxy api 2 network inspect -f '{{.Name}}' "${id:0:11}"
check "  but a local network's name comes first" eval 'd 2 network create "${id:0:5}" && is local api 2 network inspect -f "{{.Scope}}" "${id:0:5}"'
check "  and no other" exits 1 api 2 network inspect "${id:0:10}-"
services() { api "$1" network inspect -v -f '{{json .Services}}' "${id:0:11}"; }
check "  the manager lists the services" has 'edge_front.*shop_web' services 1
check "  and the worker the same" eventually 15 is "$(services 1)" services 2

check "a container that names the network" api 2 create --name box --network proxy --network-alias old lab/box
check "  is connected with an alias" api 2 network connect --alias other proxy box
check "  and starts" api 2 start box
check "  inspect has the alias" has '^\[other' api 2 inspect -f '{{.NetworkSettings.Networks.proxy.Aliases}}' box
check "  a task finds it" eventually 15 ours edge exec -T front ping -c 1 -W 2 other
check "  it finds the services" eventually 15 is edge api 2 exec box wget -qO- http://front
check "  a running one is not connected twice" fails already api 2 network connect --alias third proxy box
check "  and goes" api 2 rm -f box

check "both projects go" eval 'ours edge down && ours shop down'
check "  and the network with the last" is '' network

project shop web
check "a network of the manager's engine" eventually 15 d 1 network create --subnet 10.91.0.0/24 proxy
check "  is used with a warning" has "$foreign by compose" ours edge up -d
check "  and shared" eval 'ours shop up -d && reaches edge front shop web'
check "  also by run" is edge quietly ours shop run --rm -T web wget -qO- http://front
project preview web
check "  but not with a preview" fails 'external: true' ours preview up -d
check "  or another subnet" fails 'does not have the subnet' ours blog up -d
check "  and outlasts down" eval 'ours edge down && ours shop down && d 1 network rm proxy'

check "two projects of Docker's Compose stop" eval 'theirs edge up -d && theirs shop up -d && theirs shop stop && theirs edge stop'
check "  the guest is taken over first" ours shop up -d
check "  and then the creator" ours edge up -d
check "  they still share the network" reaches edge front shop web
check "  also after the guest's absence" eval 'ours shop down && ours edge up -d && ours shop up -d && reaches shop web edge front'
check "  down" eval 'ours edge down && ours shop down && d 1 network rm proxy'

folder_start
check "backups of a creator and a guest" eval 'restic_image 1 2 && ours edge up -d && ours shop up -d && offsite_enable'
check "  are made" eventually 120 offsite_is_idle
check "  both go" eval 'ours edge down && ours shop down'
check "the guest returns alone" offsite restore --stack shop
check "  and takes the network with it" eval 'sb 1 stack rm shop && is "" network'
project blog front
check "another project creates it" ours blog up -d
check "  and keeps its name from the former creator" fails 'both be "front"' offsite restore --stack edge
project blog news
check "  until it gives that up" eval 'ours blog up -d --remove-orphans && offsite restore --stack edge'
check "  then they share it" reaches blog news edge front
check "  until the last one goes" eval 'ours blog down && sb 1 stack rm edge && is "" network'
check "  all is well" eventually 20 sb 1 health
lab_end
