#!/bin/bash
# A container that the release 7f8de1ea started keeps its names through an upgrade, beside a new DNS
# server on port 53, and after the way back.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 1
NEW=$SWARMBOX
OLD=${BUILD:-$LAB_TREE/build}/7f8de1ea/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" 7f8de1ea || lab_end

# ask PROTOCOL NAME: from the task's network namespace, as its C library does.
ask() { x 1 nsenter -n -t "$pid" python3 "$here/../name_server.py" ask "$1" 10.9.1.1 "$2"; }
names_work() { is 10.9.1.2 ask udp web && is 10.9.1.2 ask tcp web; }
restart_as() { sb_kill 1 && SWARMBOX=$1 && start 1; }

SWARMBOX=$OLD
check "the release makes a swarm" sb 1 init
check "  with a network" sb 1 network create -d overlay --subnet 10.9.1.0/24 a
check "  and a service" sb 1 service create -q --no-resolve-image --name web --network a -p 8080:80 lab/box
id=$(d 1 ps -q)
pid=$(d 1 inspect -f '{{.State.Pid}}' "$id")
check "names work" eventually 10 names_work
check "the level is held" x 1 "$NEW" swarm update --hold-level

check "the upgrade" restart_as "$NEW"
check "  frees port 53" eventually 10 is "" x 1 ss -Hlntu 'sport = 53'
check "a container publishes it" d 1 run -d --name hole -p 53:53/udp -p 53:53 lab/box
check "  and the old task's names work" names_work
x 0 sh -c '"$@" >/dev/null 2>&1 & echo $! >"$0"' "$LAB_TMP/wire.pid" \
	python3 "$here/../name_server.py" serve 0.0.0.0 192.0.2.1
trap 'xargs kill <"$LAB_TMP/wire.pid"; lab_leave' EXIT
check "  also outside names" eventually 5 is 192.0.2.1 ask udp a.test
check "  but names without a dot stay inside" is "code 3" ask udp printer
d 1 rm -f hole >/dev/null

check "the way back" restart_as "$OLD"
check "  keeps the names" eventually 10 names_work
check "the container has stayed" is "$id" d 1 ps -q
lab_end
