#!/bin/bash
# A change that cannot be prepared stops nothing, on real engines: a client asks all the while.
# shellcheck disable=SC2317,SC2329 # check calls the functions
. "$(dirname "$0")/../lib.sh"
lab_begin 2 --insecure-registry 0.0.0.0/0
log_option=nonsense
# Podman ignores an unknown option.
[[ $(engine_words 1) != *podman* ]] || log_option=max-size

gone=$("$LAB" ip 2):5000/app:2  # no registry listens there
serve=(sh -c 'mkdir -p /www && hostname >/www/index.html && exec httpd -f -h /www')
id_of() { sb 1 service ps -q -f desired-state=running "$1"; }
fetch() { x 1 curl -fsS -m 2 -o /dev/null "http://$("$LAB" ip 1):$1/"; }

# undisturbed PORT CMD...: CMD succeeds, and so does each request to the port meanwhile.
undisturbed() {
	local pid failed=0
	"${@:2}" &
	pid=$!
	while kill -0 "$pid" 2>/dev/null; do fetch "$1" || failed=$((failed + 1)); done
	wait "$pid" && fetch "$1" && is 0 echo "$failed"
}

# refused SERVICE REGEX OPTION...: the update fails for that reason, and the task stays.
refused() {
	local before
	before=$(id_of "$1")
	has "$2" exits 1 sb 1 service update -q "${@:3}" "$1" && is "$before" id_of "$1" &&
		sb 1 service rollback -q "$1" && is "$before" id_of "$1"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a network" sb 1 network create --subnet 10.77.9.0/24 back
check "a server" sb 1 service create -q --name web -p 8081:80 --stop-signal KILL lab/box "${serve[@]}"
check "one with a volume" sb 1 service create -q --name db -p 8082:80 --stop-signal KILL \
	--mount source=data,target=/data lab/box "${serve[@]}"
memory=$(($(d 1 info -f '{{.MemTotal}}') * 9 / 10))
check "one that fills its host" sb 1 service create -q --name full -p mode=host,published=8083,target=80 \
	--network name=back,ip=10.77.9.9 --reserve-memory $memory --stop-signal KILL lab/box "${serve[@]}"
port=8080
for service in web db full; do
	port=$((port + 1))
	check "$service answers" eventually 10 fetch $port
	check "  through a release whose registry is down" undisturbed $port refused $service "No such image" --image "$gone"
	check "  one that lacks a bind's source" undisturbed $port refused $service "/absent" \
		--mount-add type=bind,source=/absent,target=/conf
	check "  and one with a wrong log option" undisturbed $port refused $service "nonsense" \
		--log-driver json-file --log-opt "$log_option=nonsense"
	check "  a good release completes" sb 1 service update -q --env-add V=2 $service
	check "  and answers" eventually 10 fetch $port
done
check "a new volume does not outlast a failed release" refused db "/absent" \
	--mount-add source=more,target=/more --mount-add type=bind,source=/absent,target=/conf
check "  on the engine" is data d 1 volume ls -q
check "no container is left that never started" eventually 10 is "" d 1 ps -aq -f status=created

# project [KEY]: writes the file, and runs up.
project() {
	echo "services: {w: {image: lab/box, command: sleep 999, stop_signal: SIGKILL, restart: always, $1}}" >"$LAB_TMP/p.yml"
	compose up -d
}
compose() { sb 1 compose -p p -f "$LAB_TMP/p.yml" "$@"; }
check "a project" project ""
container=$(compose ps -q)
check "  keeps its container through a bad edit" has "old tasks keep running.*nonsense" \
	project "logging: {driver: json-file, options: {$log_option: nonsense}}"
check "  which restart starts again" compose restart
check "  and stop stops" eval 'compose stop && has Exited compose ps -a'
check "  and start starts" compose start
check "  and the undone edit leaves it alone" has "p-w-1 Running" project ""
check "  all the while" is "$container" compose ps -q
check "  down" compose down

overtaken() {
	sb 1 service update -q --image lab/box:one --no-resolve-image --update-monitor 20s web &
	eventually 10 has box:one sb 1 service ps web && sb 1 service update -q --image lab/box --no-resolve-image --update-monitor 5s web
	wait $!
}
d 1 tag lab/box lab/box:one
check "an update that another overtakes fails" has "another update has superseded" exits 1 overtaken

check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "only the first server stays" sb 1 service rm db full
check "it starts first" sb 1 service update -q --replicas 2 --update-order start-first --args \
	"sh -c 'sleep 6; mkdir -p /www && hostname >/www/index.html && exec httpd -f -h /www'" \
	--health-cmd 'wget -q -O /dev/null http://127.0.0.1/' --health-interval 1s --health-retries 60 web
for host in 2 1; do
	check "a drain of host $host fails no request" undisturbed 8081 sb 1 node update --availability drain --wait h$host
	check "  and empties it" is 0 running $host
	check "  it returns" sb 1 node update --availability active h$host
done
lab_end
