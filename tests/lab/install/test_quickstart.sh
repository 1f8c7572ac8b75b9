#!/bin/bash
# tools/quickstart in a host: with an engine that runs, without one, twice, and back. It ends only the
# processes that it has started.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/install/quickstart.sh"
lab_begin 1

mkdir "$LAB_TMP/dev" && ln -s "$SWARMBOX" "$LAB_TMP/dev/swarmbox"
quick() { x 1 env BUILD="$LAB_TMP" MAKE="${QUICK_MAKE:-true}" DEMO_PORT=8081 "$LAB_TREE/tools/quickstart" "$@"; }
# The link's code opens a session at the page.
log_in() {
	local link
	link=$(grep -o 'https://.*#login=.*' "$LAB_TMP/up") || return
	post() {
		x 1 curl -fsSk -X POST -b "$LAB_TMP/jar" -c "$LAB_TMP/jar" -H "Origin: ${link%/*}" \
			-H "X-Key: $(printf %032d 0)" "${link%/*}$1" "${@:2}"
	}
	post /session && post /login -H "X-Link: ${link#*=}"
}
left() { d 1 ps -aq; d 1 network ls -q --filter name=demo; x 1 ss -Htln 'sport = :8081'; }

QUICK_MAKE=false check "a failed build ends it" has "build: failed: make dev" exits 1 quick
check "up" up "a swarm of one"
check "three containers serve version 1, then 2, then 1" is "$ALL_PAGES" pages
check "the history has the rollback" has "^3 .* succeeded .* rollback to 1" sb 1 compose -p swarmbox-demo history
check "the route is closed to other hosts" exits 7 x 0 curl -s -m 3 -H "Host: localhost" "http://$("$LAB" ip 1):8081/"
check "the link logs in at the page" log_in
check "it says that the binary is not optimised" grep -q "not optimised" "$LAB_TMP/up"
check "and how to remove it" grep -q "make quickstart-down" "$LAB_TMP/up"
check "it offers three commands" is 3 eval 'offered | wc -l'
check "which work" has "All is well" x 1 sh -ec "$(offered)"
check "and bring version 2 back" has "^Version 2" x 1 curl -s http://localhost:8081/
check "up again keeps the swarm" up "in a swarm already"
check "three containers" eventually 10 is 3 running 1
sb_kill 1
check "up after a crash goes on" up "is up again"
check "with three containers" eventually 10 is 3 running 1
check "through all three steps" is "$ALL_PAGES" pages
sb_kill 1
check "down after a crash" has "swarm +left" quick down
check "leaves no container, network or port" eventually 10 is "" left
check "nor a process" not x 1 pidof swarmbox
check "nor state" is "" x 1 ls /var/lib/swarmbox
check "nor the image" is "" d 1 images -aq --filter label=swarmbox-demo
check "the engine is not its own" d 1 version

# Another node of the same binary, with folders and a network of its own, as a lab's host has.
check "a stranger's daemon" x 1 unshare -m -n sh -ec 'ip link set lo up; mount -t tmpfs own /var/lib/swarmbox
	mount -t tmpfs own /run; setsid -f "$0" manager >/dev/null 2>&1' "$SWARMBOX"
check "runs" eventually 10 has . daemon 1
stranger=$(daemon 1)
check "up beside it" up "a swarm of one"
check "down" has "swarm +left" quick down
check "ends its own processes, and no others" eventually 10 is "$stranger" x 1 pidof swarmbox
sb_kill 1

check "up" up "a swarm of one"
sb_kill 1
check "the user starts the daemon again" start 1
own=$(daemon 1)
check "down leaves the swarm" has "swarm +left" quick down
check "but that daemon stays" is "$own" daemon 1

check "a port of another program" x 1 busybox httpd -p 8081 -h /tmp
check "is not taken for ours" has "8081 is taken" quick
check "end of that program" x 1 sh -c 'kill $(pidof busybox)'
check "a swarm that was there" sb 1 leave --force
check "is created again by hand" sb 1 init
check "up joins in" up "in a swarm already"
check "and leaves its page off" grep -q "swarm update --web" "$LAB_TMP/up"
check "down keeps it" has "swarm +kept" quick down
check "it still answers" sb 1 node ls
check "until it is left" sb 1 leave --force

# The plain dockerd that quickstart starts finds here what the lab gives as arguments.
printf '{"cgroup-parent": "/%s/h1/c", "exec-opts": ["native.cgroupdriver=cgroupfs"]}\n' \
	"$LAB_NAME" >"$("$LAB" dir 1)/etc-docker/daemon.json"
"$LAB" stop 1
check "without an engine" up "started here"
check "three containers" eventually 10 is 3 running 1
check "down stops its engine" has "engine +stopped" quick down
check "no engine" not x 1 pidof dockerd
check "up once more" up "started here"
check "the user stops the engine" "$LAB" stop 1
rm "$("$LAB" dir 1)/etc-docker/daemon.json"
check "and starts another" "$LAB" start 1
# As if the new engine had got the number of the old one.
x 1 sh -c 'sed -i "s/^[0-9]*/$(pidof dockerd)/" /run/swarmbox-quickstart/engine.process'
check "down keeps that one" has "engine +kept" quick down
check "which answers" d 1 version
check "nothing to take down" has "nothing" quick down
lab_end
