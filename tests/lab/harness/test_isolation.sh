#!/bin/bash
# Tests run on a node of a swarm, and neither see nor touch it (tools/isolate, tools/lab). Host 1 plays
# that machine: it has the service, a published port, and a login whose variables lead to both.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/install/daemon_service.sh
. "$LAB_TREE/tests/lab/install/daemon_service.sh"
LAB_INIT=systemd lab_begin 1
NOBODY=(setpriv --reuid 65534 --regid 65534 --groups docker)
# Makes `unshare` fail, as a container's system call filter would.
NO_NAMESPACES=(env PATH=/src/refusing:/usr/sbin:/usr/bin)

login() {
	x 1 env -i -C /src PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/srv/home SWARMBOX=/src/build/swarmbox \
		SWARMBOX_HOST=unix:///run/swarmbox/docker.sock SWARMBOX_USER=ann DOCKER_HOST=unix:///run/docker.sock \
		COMPOSE_PROJECT_NAME=shop MACHINE_DRIVER=generic "$@"
}
node_state() {
	container && daemon 1 && run 'swarmbox audit && ls /run/swarmbox /var/lib/swarmbox /usr/local/bin &&
		cat /etc/default/swarmbox /etc/systemd/system/swarmbox.service'
}

# Remove /etc/lab, which would make a nested lab host believe that it has already had its first
# start.
run 'rm /etc/lab && mkdir -p /src/build /src/refusing /srv/home/.docker && echo {} >/srv/home/.docker/config.json &&
	ln -s /bin/false /src/refusing/unshare'
tar -cC "$LAB_TREE" README.md Makefile applets core docs include tests tools | x 1 tar -xoC /src
put_binary /src/build/swarmbox
# This script prints a word for each part of the host's node that it can see.
put /dev/stdin /src/look <<'END'
#!/bin/sh
[ ! -e /run/swarmbox/docker.sock ] || echo socket
[ -z "$(docker -H unix:///run/docker.sock ps -qf name=shop 2>/dev/null)" ] || echo engine
! systemctl -q is-active swarmbox 2>/dev/null || echo service
[ -z "$(find /var/lib/swarmbox -mindepth 1 2>&1 | grep -v 'No such file')" ] || echo data
[ ! -s /etc/default/swarmbox ] || echo options
[ ! -s /etc/systemd/system/swarmbox.service ] || echo unit
[ -z "$SWARMBOX_HOST$SWARMBOX_USER$DOCKER_HOST$COMPOSE_PROJECT_NAME$MACHINE_DRIVER" ] || echo variables
[ ! -e /srv/home/.docker/config.json ] || [ "$HOME" != /srv/home ] || echo logins
! curl -s -m 5 -o /dev/null http://127.0.0.1:8080/ || echo port
END
all="socket engine service data options unit variables logins port"
found() { login "$@" /src/look | xargs; }

check "the service" x 1 /src/build/swarmbox daemon install --engine unix:///run/docker.sock
check "  with a swarm" run swarmbox init
check "  and a project" shop_up swarmbox
check "  which serves" eval 'order one && eventually 10 serves one'
before=$(node_state)

check "a plain command finds all of that" is "$all" found
check "an isolated one finds nothing" is "" found tools/isolate
check "  nor without root" is "" found "${NOBODY[@]}" tools/isolate
check "  and keeps its user" is "65534 65534" login "${NOBODY[@]}" tools/isolate sh -c 'echo $(id -u) $(id -g)'
check "  and its status" exits 7 login tools/isolate sh -c 'exit 7'
check "one that downloads finds only the network" is port found tools/isolate --online
check "without namespaces, a test is skipped" has '^0 passed, 0 failed, 1 skipped' \
	login "${NO_NAMESPACES[@]}" tools/isolate /src/look
check "  and in CI it fails" exits 1 login CI=true "${NO_NAMESPACES[@]}" tools/isolate true
check "  but not where no daemon runs" is ran \
	login tools/isolate env -u ISOLATED_IN "${NO_NAMESPACES[@]}" tools/isolate echo ran
check "the tests of the commands pass" login tests/cli/run
check "the manual pages do not depend on the login" login sh -c \
	'tools/man $SWARMBOX /tmp/ours && tools/isolate tools/man $SWARMBOX /tmp/plain && diff -r /tmp/ours /tmp/plain'

put /dev/stdin /src/tests/lab/harness/inner.sh <<'END'
. "$(dirname "$0")/../lib.sh"
lab_begin 1
for host in 0 1; do
	check "host $host finds nothing of the node" is "" x $host env HOME=/root /src/look
	check "  nor its binary" not x $host test -e /usr/local/bin/swarmbox
done
check "its own swarm" sb 1 init --advertise-addr "$(address 1)"
check "  is empty" is "" sb 1 service ls -q
lab_end
END
check "a lab's hosts find nothing" login ENGINE=host tests/lab/stage tests/lab/harness/inner.sh
check "  nor those with systemd" login LAB_INIT=systemd bash tests/lab/harness/inner.sh

check "the node is as it was" is "$before" node_state
check "  and serves" serves one
lab_end
