#!/bin/bash
# The whole swarm on one socket: events, commands in tasks on another node, the port with TLS, and
# swarmbox as docker's plug-in.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
T=$LAB_TMP
EC="ec -pkeyopt ec_paramgen_curve:P-256"
PORT=tcp://$("$LAB" ip 1):2376

# authority NAME; certify NAME AUTHORITY KEY USAGE [DAYS]: a folder as $DOCKER_CERT_PATH wants it.
authority() { openssl req -x509 -newkey $EC -nodes -subj /CN=ca -keyout "$T/$1.key" -out "$T/$1.pem" "${@:2}"; }
certify() {
	mkdir "$T/$1" && cp "$T/ca.pem" "$T/$1/"
	openssl req -newkey $3 -nodes -subj "/CN=$1" -keyout "$T/$1/key.pem" |
		openssl x509 -req -CA "$T/$2.pem" -CAkey "$T/$2.key" -days "${5:-2}" -out "$T/$1/cert.pem" \
			-extfile <(printf 'extendedKeyUsage=%s\nsubjectAltName=IP:%s\n' "$4" "$("$LAB" ip 1)")
}
certificates() {
	authority ca && authority other && certify server ca rsa:4096 serverAuth &&
		certify rsa ca rsa:4096 clientAuth && certify ec ca "$EC" clientAuth &&
		certify stranger other "$EC" clientAuth && certify expired ca "$EC" clientAuth -1 &&
		authority servers -CA "$T/ca.pem" -CAkey "$T/ca.key" -subj /CN=servers -addext extendedKeyUsage=serverAuth &&
		certify below servers "$EC" clientAuth && cat "$T/servers.pem" >>"$T/below/cert.pem"
}
# as NAME ARG...: docker on host 2, with that certificate.
as() { x 2 env DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH="$T/$1" DOCKER_HOST="$PORT" DOCKER_CONFIG="$T" docker "${@:2}"; }
echoes() { "$@" <"$T/bytes" | cmp - "$T/bytes"; }
status_of() { "$@" >/dev/null 2>&1; echo $?; }
# sockets I: the inodes of the daemon's sockets. stalled I: those with over 16 KB that it has not read.
sockets() { x "$1" ls -l "/proc/$(daemon "$1")/fd" | sed -n 's/.*socket:\[\(.*\)\]$/\1/p'; }
stalled() { x "$1" ss -xH | awk '$3 > 16384 { print $6 }' | grep -Fx "$(sockets "$1")"; }
at_most() { [ "$("${@:2}")" -le "$1" ] || { "${@:2}"; false; }; }
peak_kb() { x "$1" awk '/VmHWM/ { print $2 }' "/proc/$(daemon "$1")/status"; }
in_terminal() { x 1 python3 "$LAB_TREE/tests/lab/terminal.py" "$@"; }
head -c 2000000 /dev/urandom >"$T/bytes"

check "certificates" certificates
check "a daemon with TLS" sb 1 manager --foreground=false --host tcp://0.0.0.0:2376 \
	--tlscacert "$T/ca.pem" --tlscert "$T/server/cert.pem" --tlskey "$T/server/key.pem"
check "docker swarm init from another host" as rsa swarm init --advertise-addr "$(address 1)"
check "a client with an EC key" has Leader as ec node ls
refusal="EOF|reset by peer|broken pipe"
! has_openssl "$SWARMBOX" || refusal+="|tls: bad certificate" # OpenSSL also sends an alert
for name in stranger expired server below; do
	check "the certificate '$name' is refused" has "$refusal" as $name node ls
done
check "so is a client without one" exits '35|52|55|56' x 2 curl -sk "https${PORT#tcp}/_ping"
check "and one without TLS" exits '1|52|56' x 2 curl -s "http${PORT#tcp}/_ping"
check "output follows a half-close" echoes as rsa run -i --rm --name run --log-driver none lab/box cat

check "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
x 1 docker -H unix:///run/swarmbox/docker.sock events --since 0 \
	--format '{{.Scope}} {{.Type}} {{.Action}} {{.Actor.Attributes.name}}' >"$T/events" 2>&1 &
check "a service there" sb 1 service create -q --name web --constraint node.role==worker \
	--stop-grace-period 0s lab/box
check "a container here" api 1 run -d --name here lab/box
check "events of the swarm and of the engine, in order" eventually 20 is "swarm service create web
local container start here" grep -E 'service create|start here' "$T/events"
check "past events are sorted by time" is "run web here" eval 'api 1 events --since 0 --until $EPOCHREALTIME -f event=create \
	-f type=container -f type=service --format "{{.Actor.Attributes.name}}" | tail -n 3 | xargs'
check "a worker has its engine's events" has "container start" api 2 events --since 0 --until $EPOCHREALTIME

check "service exec" is "$(d 2 ps -q) 7 /tmp b" \
	sb 1 service exec -u 7 -w /tmp -e A=b web sh -c 'echo $(hostname) $(id -u) $PWD $A'
check "its exit status" is 7 status_of sb 1 service exec web sh -c 'exit 7'
check "its errors are apart" is e eval 'sb 1 service exec web sh -c "echo o; echo e >&2" 2>&1 >/dev/null'
check "a missing program" has "not found" sb 1 service exec web nothing
for name in web.1 "$(sb 1 service ps -q web)" "$(d 2 ps --format '{{.Names}}')"; do
	check "task exec $name" is x sb 1 task exec "$name" echo x
done
check "2 MB in and out" echoes sb 1 service exec -i web cat
check "a command that ignores its input" eval 'sb 1 service exec -i web true </dev/zero'
check "a terminal, its size, and Ctrl-C" in_terminal "$SWARMBOX" service exec web sh
check "the same with docker exec -it" in_terminal docker -H unix:///run/swarmbox/docker.sock exec -it here sh
memory=$(peak_kb 1)
sb 1 service exec web cat /dev/zero | { sleep 2 && eventually 20 eval 'stalled 2 >"$T/stalled"'; }
check "a client that does not read costs no memory" at_most $((memory + 4000)) peak_kb 1
check "  but stalls a connection to the engine" test -s "$T/stalled"
check "  which ends when it is gone" eventually 20 not has "^($(paste -sd'|' "$T/stalled"))\$" sockets 2

check "wrong requests and aborted calls leave no trace" x 1 python3 "$LAB_TREE/tests/lab/docker/hostile.py" \
	"$(daemon 1)" 10000 && cat "$T/out"

check "a network with a range and a reserved address" sb 1 network create --attachable \
	--subnet 10.9.0.0/24 --ip-range 10.9.0.128/25 --aux-address router=10.9.0.128 open
check "network connect" sb 1 network connect --alias there open here
check "gives the first free address of the range" has 10.9.0.129/24 d 1 exec here ip addr
check "a service joins it" sb 1 service update -d --network-add open web
check "network inspect -v" eventually 30 is "10.9.0.130 $("$LAB" ip 2)" api 1 network inspect -v open \
	-f '{{range .Services}}{{.VIP}} {{range .Tasks}}{{index .Info "Host IP"}}{{end}}{{end}}'
check "two networks of this host" eval 'api 1 network create one && api 1 network create two'
check "a container in both, as docker compose creates it" is 2 \
	api 1 run --rm --network one --network two lab/box grep -c eth /proc/net/dev
check "and in one of the swarm" has 10.9.0 api 1 run --rm --network one --network open lab/box ip addr
check "a container with 100 KB of settings" api 1 create -e "A=$(printf %0100000d 0)" lab/box
# Docker 26 words this refusal in two lines.
joined() { "$@" 2>&1 | paste -s; return "${PIPESTATUS[0]}"; }
check "a refused network leaves no container" eval 'fails "10.1.1.1|subnets" joined api 1 create --name half --network one \
	--network name=two,ip=10.1.1.1 lab/box && is "" d 1 ps -aq -f name=half && d 1 network rm one two'
check "network disconnect" sb 1 network disconnect open here
check "unused networks" eval 'sb 1 network create --label a=b wide && sb 1 network create -d bridge local'
check "network ls --format" is "wide a=b" sb 1 network ls -f name=wide --format '{{.Name}} {{.Labels}}'
prune_unanswered() { { sb 1 network prune 2>&1 </dev/null; echo $?; } | sed 's/ $//'; }
check "network prune asks first" is 'Remove all unused networks? [y/N]
swarmbox: network prune: not confirmed: answer y, or use --force
1' prune_unanswered
check "and removes only these" is $'local\nwide' sb 1 network prune -f
check "network rm -f" is "" sb 1 network rm -f wide

check "a service that mounts docker.sock, and is never healthy" sb 1 service create -d --name tool --restart-delay 0s \
	--constraint node.role==worker --health-cmd false --health-interval 1h \
	--mount type=bind,src=/var/run/docker.sock,dst=/sock --mount "type=bind,src=$SWARMBOX,dst=/box" lab/box
asks_socket() { eventually 40 has "Worker nodes|a worker" sb 1 service exec tool /box -H unix:///sock node ls; }
check "reaches swarmbox" asks_socket
check "also after its restart" eval 'sb_kill 2 TERM && start 2 && asks_socket && eventually 20 is 1 running 2 -f name=tool'
check "logs -f" is $'a\nb' api 1 logs -f "$(api 1 run -d lab/box sh -c 'echo a; sleep 0.3; echo b')"
check "events say when the engine is away" eval '"$LAB" kill 1 && has "docker.sock" api 1 events && "$LAB" start 1'

mkdir "$T/cli-plugins" && ln -s "$SWARMBOX" "$T/cli-plugins/docker-swarmbox"
check "docker lists the plug-in" has 'swarmbox\*' as rsa --help
check "which uses docker's address and certificates" echoes as rsa swarmbox service exec -i web cat
check "docker swarm leave gets its answer" has "Node left" as rsa swarm leave --force
check "and the port stays" has "Swarm: inactive" as rsa info
lab_end
