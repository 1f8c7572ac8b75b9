#!/bin/bash
# A service's life on other engines (tools/engines), and a rolling upgrade of Docker under a swarm.
# $ENGINES names them, $ENGINES_DIR keeps them.
. "$(dirname "$0")/../lib.sh"
lab_begin 2 --live-restore
DIR=${ENGINES_DIR:-${BUILD:-$LAB_TREE/build}/engines}

new_swarm() { sb 1 init && join 2 --token "$(token 1 worker)" "$(address 1)"; }
create() {
	sb 1 service create -q --name "$1" --mode global -p "$2:80" --update-monitor 1s --health-cmd 'test ! -e /tmp/ill' \
		--health-interval 1s --health-retries 2 --restart-delay 1s lab/box sh -c 'echo run $N; exec httpd -f -h /www'
}
processes() { for i in 1 2; do x $i pgrep -x httpd; done; sb 1 service ps -q old; }
lives=0
# twice SERVICE PORT: its task on host 1 asks that host, and so gets the tasks of both nodes.
twice() {
	local url=$("$LAB" ip 1):$2/cgi-bin/who
	d 1 exec "$(d 1 ps -q --filter "name=$1")" timeout 5 wget -qO- "$url" "$url"
}
life() {
	check "$1: a service becomes healthy" create web 8080
	check "answers" eventually 20 x 2 curl -sf -m 2 localhost:8080/cgi-bin/who
	check "its log has a limit" not has "log of service" eval 'sb 1 doctor; [ $? != 1 ]'
	check "a network" sb 1 network create -d overlay "apart$((++lives))"
	check "a task there, with an unlimited log" eval 'sb 1 swarm update --limit-logs=false &&
		sb 1 service create -q --name apart --network apart$lives --constraint node.hostname==h1 \
			-p mode=host,published=8082,target=80 lab/box && sb 1 swarm update --limit-logs'
	check "which the doctor names" has "log of service apart" sb 1 doctor
	check "it reaches its node's published port" eventually 20 twice apart 8080
	check "and is reached at its own" eventually 20 twice web 8082
	check "it is removed" sb 1 service rm apart
	check "is updated" sb 1 service update -q --env-add N=2 web
	check "has logs on both nodes" is 2 eval 'sb 1 service logs web | grep -c "run 2"'
	check "exec with input" is typed eval 'echo typed | sb 1 service exec -i web cat'
	check "exec with a terminal" x 1 python3 "$LAB_TREE/tests/lab/terminal.py" "$SWARMBOX" service exec web sh
	check "ps of tasks" has 'web\.' api 1 ps --filter is-task=true
	check "events of both kinds" is "container service" eval 'timeout 5 "$LAB" api 1 events --since 1h \
		--format "{{.Type}}" | grep -E "container|service" | sort -u | xargs'
	check "a task falls ill" sb 1 service exec web touch /tmp/ill
	check "and is replaced" eventually 60 has unhealthy sb 1 service ps --no-trunc web
	check "the service is removed" sb 1 service rm web
	for i in 1 2; do check "from host $i" eventually 30 is "" d $i ps -aq --filter name=web; done
}

check "a swarm" eval 'new_swarm && create old 8081'
life "this machine's Docker"
for engine in ${ENGINES:-26 sid podman4 podman5 podman6}; do
	"$LAB_TREE/tools/engines" get "$engine" "$DIR/$engine" ||
		{ unavailable "$engine" "cannot be downloaded"; continue; }
	if [[ $engine == podman* ]]; then
		LAB_ENGINE=$DIR/$engine lab_new 2 && check "a swarm" new_swarm
	else
		before=$(processes) major=$(grep -oE '[0-9]+' "$DIR/$engine/version" | head -n 1)
		for i in 1 2; do
			"$LAB" upgrade $i "$DIR/$engine"
			check "host $i has Docker $major" eventually 60 has "h$i .*Ready.* $major\." sb 1 node ls
		done
		check "the same processes run in the same tasks" always 5 is "$before" processes
	fi
	life "$engine"
	[[ $engine == podman* ]] || continue
	# The lab's Podman has another /etc, so it does not apply this limit.
	x 1 sh -c 'mkdir -p /etc/containers; printf "[containers]\nlog_size_max = 5000\n" >/etc/containers/containers.conf'
	check "the host's settings limit logs" eval 'sb_kill 1 TERM && start 1 && create own 8080'
	check "so swarmbox sets no limit" has "log of service own" sb 1 doctor
done
lab_end
