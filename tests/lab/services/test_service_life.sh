#!/bin/bash
# One service's life with Docker's CLI 29, on a manager and a worker: with this machine's engine, with
# containerd's image store (Docker 26), and with Podman 5. KINDS names fewer.
. "$(dirname "$0")/../lib.sh"
lab_begin 0
engines=${ENGINES_DIR:-${BUILD:-$LAB_TREE/build}/engines}

# cli ARG...: runs Docker's CLI 29 on the manager's socket. The timeout fails a command that waits
# forever for the service.
cli() {
	timeout 120 "$docker" -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$@"
}
page() { x 0 curl -sSf -m 2 "http://$("$LAB" ip "$1"):8080/"; }
ready() { cli node ls --format '{{.Status}}' | grep -cx Ready; }
replicas() { cli service ls --format '{{.Replicas}}'; }
logged() { cli service logs --raw web | grep -c "^serving $1"; }
containers() { echo "$(running 1) $(running 2)"; }

# serves TEXT: from outside, the published port of both hosts answers with TEXT, from every task.
serves() {
	local host
	for host in 1 1 1 1 2 2 2 2; do is "$1" page "$host" || return; done
}

# hosts_with ENGINE [DOCKERD ARG...]: two new hosts with an engine of tools/engines.
hosts_with() {
	"$LAB_TREE/tools/engines" get "$1" "$engines/$1" >"$LAB_TMP/engine" 2>&1 ||
		{ unavailable "engine $1" "$(tail -n 1 "$LAB_TMP/engine")"; return 1; }
	LAB_ENGINE=$engines/$1 check "two hosts with $(tail -n 1 "$LAB_TMP/engine")" lab_new 2 "${@:2}"
}

hosts_native() { LAB_ENGINE='' LAB_STORE=classic check "two hosts with $(dockerd --version)" lab_new 2; }

hosts_containerd() {
	echo '{"features": {"containerd-snapshotter": true}}' >"$LAB_TMP/daemon.json"
	hosts_with 26 --config-file "$LAB_TMP/daemon.json" &&
		check "  and containerd's image store" has io.containerd.snapshotter d 2 info
}

hosts_podman() { hosts_with podman5 && check "  which is Podman" has 'Podman Engine' d 2 version; }

life() {
	local host
	check "init" sb 1 init --advertise-addr "$(address 1)" || return
	check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
	check "  and is ready" eventually 10 is 2 ready
	check "create" cli service create -q --name web --replicas 2 -p 8080:80 --env TEXT=one \
		--no-resolve-image --update-monitor 1s --rollback-monitor 1s lab/box \
		sh -c 'echo $TEXT >/www/index.html; echo serving $TEXT; exec httpd -f -h /www' || return
	check "  a task runs on each host" is "1 1" containers
	check "  the published port answers" eventually 10 serves one
	check "scale" cli service scale web=4
	check "  four tasks run" is 4/4 replicas
	check "update" cli service update -q --env-add TEXT=two web
	check "  all tasks serve the new text" eventually 10 serves two
	check "logs come from all tasks" eventually 10 is 4 logged two
	check "rollback" cli service rollback -q web
	check "  all tasks serve the old text" eventually 10 serves one
	check "  and are still four" eventually 10 is 4/4 replicas
	check "rm" cli service rm web
	check "  the service is gone" is "" replicas
	for host in 1 2; do
		check "  host $host keeps no container" eventually 10 is "" d $host ps -aq
		check "  and closes the port" eventually 10 exits 7 page $host
	done
	echo 'services: {box: {image: lab/box, init: true}}' >"$LAB_TMP/init.yml"
	check "a stack with init: true" cli stack deploy -d --resolve-image never -c "$LAB_TMP/init.yml" with
	check "  has the engine's init as its first process" \
		eventually 10 has '^(docker|podman)-init$' sb 1 service exec with_box cat /proc/1/comm
}

docker=$("$LAB_TREE/tools/pinned" docker 2>&1) || { unavailable "CLI 29" "$docker"; lab_end; }
check "the CLI has version 29" has '^Docker version 29\.' "$docker" --version
for kind in ${KINDS:-native containerd podman}; do
	echo "-- $kind"
	"hosts_$kind" && life
done
lab_end
