#!/bin/bash
# Docker's commands through swarmbox's socket: a client of any age, an engine of any age. Each command
# speaks to swarmbox in the version that the client wants, and to the engine in a version that it
# takes. CLIENTS names clients as PROGRAM[@API VERSION].
#
# The engine is the lab's. For an engine that refuses API versions below 1.44, as Docker 29.0 to 29.2:
#	DOCKER_MIN_API_VERSION=1.44 LAB_ENGINE=DIR tests/lab/run api_versions
. "$(dirname "$0")/../lib.sh"

# Each docker here, and the newest as clients of many ages.
clients() {
	echo docker
	type -ap docker | xargs -n1 readlink -f | sort -u
	printf 'docker@1.%s\n' 24 40 41 43
}

lab_begin 1

# A host without a swarm, then with one, and without it again.
swarm_spec() { curl_1 http://d/swarm | grep -oE "$1" | head -n 1; }
remote_managers() { curl_1 http://d/info | grep -oE '"RemoteManagers":[^]]*]'; }
curl_1() { x 1 curl -s -S --unix-socket /run/swarmbox/docker.sock "$@"; }
python_swarm() { python3 - "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" <<'P'
import sys, docker
c = docker.DockerClient(base_url=sys.argv[1])
assert c.info()["Swarm"]["LocalNodeState"] == "inactive"
c.containers.list()
try:
    c.services.list()
except docker.errors.APIError as e:
    assert e.status_code == 503 and 'docker swarm init' in e.explanation, e
node = c.swarm.init(default_addr_pool=["10.40.0.0/16"], subnet_size=26, task_history_retention_limit=2)
assert c.nodes.get(node).attrs["Spec"]["Role"] == "manager"
assert c.nodes.get(node).attrs["Status"]["State"] == "ready"
assert c.swarm.attrs["SubnetSize"] == 26
assert c.swarm.leave(force=True)
assert c.info()["Swarm"]["LocalNodeState"] == "inactive"
P
}
check "the daemon runs on a host without a swarm" sb 1 manager --foreground=false
check "docker ps" has "CONTAINER ID" api 1 ps
check "docker info" has "Swarm: inactive" api 1 info
check "docker network disconnect" has "No such container" api 1 network disconnect bridge nothing
check "docker node ls" has 'not a swarm manager. Use "docker swarm init"' api 1 node ls
check "docker swarm leave" has "This node is not part of a swarm" api 1 swarm leave
check "a join with a wrong setting is refused" has "invalid Availability" \
	curl_1 -H "Content-Type: application/json" http://d/swarm/join \
	-d '{"RemoteAddrs":["127.0.0.1"],"JoinToken":"t","Availability":"away"}'
check "and that manager is forgotten" is '"RemoteManagers":[]' remote_managers
check "docker swarm init refuses what it cannot do" has "subnet size is out of range: 30" \
	api 1 swarm init --default-addr-pool 10.20.0.0/16 --default-addr-pool-mask-length 30
check "docker swarm init" has "Swarm initialized: current node .* is now a manager" \
	api 1 swarm init --advertise-addr eth0 --default-addr-pool 10.20.0.0/26 \
	--default-addr-pool 10.30.0.0/16 --default-addr-pool-mask-length 26 --cert-expiry 48h \
	--task-history-limit 3 --dispatcher-heartbeat 7s --autolock
check "a second time" has "already part of a swarm" api 1 swarm init
check "its certificates" is '"NodeCertExpiry":172800000000000' swarm_spec '"NodeCertExpiry":[0-9]*'
check "its pools" is '"DefaultAddrPool":["10.20.0.0/26","10.30.0.0/16"]' \
	swarm_spec '"DefaultAddrPool":[^]]*]'
check "give the next network its subnet" eval 'api 1 network create -d overlay back &&
	api 1 network inspect back | grep -q 10.30.0.0/26'
check "docker swarm init --force-new-cluster" has "Swarm initialized" \
	api 1 swarm init --force-new-cluster
check "keeps the network" eventually 5 has "back .*overlay" api 1 network ls
check "docker swarm leave" has "Node left the swarm" api 1 swarm leave --force
check "docker info, at once" has "Swarm: inactive" api 1 info
check "nothing is left" is "" x 1 ls /var/lib/swarmbox
check "docker-py does the same" python_swarm
check "init" sb 1 init
"$LAB" d 1 version --format 'engine {{.Server.Version}}, API {{.Server.MinAPIVersion}} to {{.Server.APIVersion}}'
# Another engine's lowest version may be above what this machine's client speaks, so ask swarmbox.
url=unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock

# c ARG...: the client's command.
c() { env ${version:+DOCKER_API_VERSION=$version} DOCKER_CLI_HINTS=false "$program" -H "$url" "$@"; }
# speaks API: the client speaks at least that version; below, docker itself refuses some commands.
speaks() { [ -z "$version" ] || [ "${version#*.}" -ge "${1#*.}" ]; }
piped() { local text=$1; shift; printf %s "$text" | c "$@"; }

one_client() {
	local n=$1 detach= rm= began=${EPOCHREALTIME/,/.}
	# A client of 1.24 removes the container by itself, and 28.2 gives that up half-way.
	! speaks 1.25 || rm=--rm
	mkdir -p "$LAB_TMP/$n/context"
	echo content >"$LAB_TMP/$n/file"
	printf 'FROM lab/box\nCOPY file /file\nRUN cat /file\n' >"$LAB_TMP/$n/context/Dockerfile"
	cp "$LAB_TMP/$n/file" "$LAB_TMP/$n/context/"

	check "$n version" has 'API version' c version
	check "info" has 'Swarm: active' c info
	check "run" is "hello" c run $rm lab/box echo hello
	check "run with input" is "typed" piped typed run $rm -i lab/box cat
	check "run -d" c run -d --name one -p 8088:80 -v data:/data --label a=b lab/box
	check "ps" has 'lab/box .*8088->80.* one$' c ps --filter label=a=b
	check "inspect" is running c inspect -f '{{.State.Status}}' one
	check "the port is open" eventually 5 has . x 1 curl -sf -m 1 localhost:8088/cgi-bin/who
	check "exec" is "in there" c exec one echo in there
	check "exec with input" is "typed" piped typed exec -i one cat
	check "exec tells the exit code" is 7 bash -c '"$@"; echo $?' - \
		env ${version:+DOCKER_API_VERSION=$version} "$program" -H "$url" exec one sh -c 'exit 7'
	check "cp into it" c cp "$LAB_TMP/$n/file" one:/data/file
	check "cp out of it" is content eval 'c cp one:/data/file - | tar -xO'
	check "logs" c logs one
	check "stats" has one c stats --no-stream one
	check "diff" c diff one
	check "rename, update, restart" eval 'c rename one two && c update --memory 64m --memory-swap 64m two &&
		c restart -t 0 two'
	check "commit" c commit two "lab/commit"
	check "stop, wait" eval 'c stop -t 0 two && c wait two'
	# The client rounds a relative time, such as 0s, down to the second.
	check "events" has 'container die .*name=two' c events --since "$began" --until "${EPOCHREALTIME/,/.}" \
		--filter type=container
	check "rm" c rm -v two

	check "build" env DOCKER_BUILDKIT=0 ${version:+DOCKER_API_VERSION=$version} "$program" -H "$url" \
		build -t lab/built "$LAB_TMP/$n/context"
	case $("$program" --version)$version in
	*" 20."*,*)	# later ones need a plugin for it
		check "build with BuildKit" env DOCKER_BUILDKIT=1 "$program" -H "$url" build \
			--no-cache -t lab/built "$LAB_TMP/$n/context" ;;
	esac
	check "what was built runs" is content c run $rm lab/built cat /file
	check "images" has 'lab/built' c images
	check "history" has 'COPY' c history lab/built
	check "save and load" eval 'c save lab/built | c load'
	[ -n "$rm" ] || c rm -f $(c ps -aq --filter status=exited) >/dev/null
	check "tag, rmi" eval 'c tag lab/built lab/other && c rmi lab/other lab/built lab/commit'
	check "pull says what the registry says" has 'nope.invalid' c pull nope.invalid/x:1
	! speaks 1.25 || check "system df" has 'Images' c system df

	check "network create" c network create --driver overlay --subnet 10.98.0.0/24 net1
	check "network ls, inspect, rm" eval 'c network ls | grep -q "net1 .*swarm" &&
		c network inspect net1 | grep -q 10.98.0.0/24 && c network rm net1'
	check "a network of this host" c network create --subnet 10.99.0.0/24 net2
	check "a container in it" is "10.99.0.5" c run $rm --network net2 --ip 10.99.0.5 lab/box \
		sh -c "ip -4 -o addr show eth0 | awk '{print \$4}' | cut -d/ -f1"
	[ -n "$rm" ] || c rm -f $(c ps -aq --filter status=exited) >/dev/null
	check "is listed, too" eval 'c network ls | grep -q "net2 .*local" &&
		c network inspect net2 | grep -q 10.99.0.0/24 && c network rm net2'
	check "volume create, ls, inspect, rm" eval 'c volume create vol1 && c volume ls | grep -q vol1 &&
		c volume inspect vol1 | grep -q Mountpoint && c volume rm vol1 data'

	check "node ls" has 'Ready .*Leader' c node ls
	! speaks 1.29 || detach=--detach
	check "service create" c service create $detach --name web --replicas 2 lab/box
	check "service ls" eventually 10 has 'web .*2/2' c service ls
	check "service ps" has 'web\.2 .*Running' c service ps web
	check "service inspect" has 'Replicas:[[:space:]]*2' c service inspect --pretty web
	check "ps of tasks, and of others" is "2 0" eval 'echo $(c ps -q --filter is-task=true | wc -l) \
		$(c ps -q --filter is-task=false | wc -l)'
	check "service scale" c service scale $detach web=1
	! speaks 1.29 || check "service logs" c service logs web
	check "service rm" c service rm web
	! speaks 1.41 || check "a job ends" eval 'c service create -q --name job --mode replicated-job \
		--replicas 2 lab/box true && c service rm job'
	printf 'version: "3"\nservices:\n  a:\n    image: lab/box\n' >"$LAB_TMP/$n/stack.yml"
	[ -n "$rm" ] || c rm -f $(c ps -aq) >/dev/null
	speaks 1.25 || return 0
	check "stack deploy" c stack deploy -c "$LAB_TMP/$n/stack.yml" s
	check "stack services" eventually 10 has 's_a .*1/1' c stack services s
	check "stack rm" c stack rm s
	check "nothing is left" eventually 15 is "" c ps -aq
}

n=0
for client in ${CLIENTS:-$(clients)}; do
	program=${client%@*} version=
	[ "$program" = "$client" ] || version=${client#*@}
	n=$((n + 1))
	echo "-- $("$program" --version)${version:+, API $version}"
	one_client "client$n"
done
lab_end
