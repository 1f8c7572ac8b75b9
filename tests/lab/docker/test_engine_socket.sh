#!/bin/bash
# A node finds the usual sockets of engines, and then keeps its engine. The host's dockerd plays each
# engine: its socket moves. A mere listener stands for an engine that is installed later.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1

DOCKER=/var/run/docker.sock PODMAN=/run/podman/podman.sock BALENA=/var/run/balena-engine.sock
HIDDEN=/run/hidden.sock at=$DOCKER
x 1 mkdir /run/podman
move_to() { x 1 mv "$at" "$1" && at=$1; }
engine() { sb 1 info --format '{{.Swarmbox.Engine}}'; }
state() { sb 1 node ls --format '{{.Status}}'; }
restart() { sb_kill 1 TERM && x 1 rm -rf /run/swarmbox && start 1; }
# says REGEX CMD...: CMD succeeds, and prints a line that matches.
says() { "${@:2}" >"$LAB_TMP/said" 2>&1; local status=$?; cat "$LAB_TMP/said"; [ "$status" = 0 ] && grep -qE -- "$1" "$LAB_TMP/said"; }
# Succeeds if `doctor` runs and does not report "no engine". Its exit status depends on the machine,
# so the word "problem" in its summary is the proof that it has run.
doctor_is_content() { local got; got=$(sb 1 doctor 2>&1); grep problem <<<"$got" && ! grep 'no engine' <<<"$got"; }
other_engine() {
	x 1 setsid -f python3 -Sc 'import socket, sys
s = socket.socket(socket.AF_UNIX); s.bind(sys.argv[1]); s.listen()
while True: s.accept()[0].close()' "$1" >/dev/null 2>&1 && eventually 20 x 1 test -S "$1"
}
# A mock engine that answers every request as Docker's snap answers /info.
snap_engine() {
	x 1 setsid -f python3 -Sc 'import socket, sys
s = socket.socket(socket.AF_UNIX); s.bind(sys.argv[1]); s.listen()
body = b"""{"DockerRootDir": "/var/snap/docker/common/var-lib-docker"}"""
while True:
	with s.accept()[0] as c:
		c.recv(4096); c.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
' "$1" >/dev/null 2>&1 && eventually 20 x 1 curl -sf --unix-socket "$1" http://engine/info
}

check "an engine with the snap's root" snap_engine /run/snap.sock
check "the doctor names it" has "engine is Docker's snap" sb 1 doctor --engine unix:///run/snap.sock
check "and no other" not has "Docker's snap" eval 'sb 1 doctor; [ $? != 1 ]'

move_to $HIDDEN
check "without daemon and engine, init names the engines" fails 'no container engine.*podman.socket' sb 1 init
check "the service starts without an engine" start 1
check "init warns" says '^warning: no container engine' sb 1 init
check "leave succeeds, with a warning" says 'engine did not answer' sb 1 leave --force
check "init again" sb 1 init
check "a restart without an engine" restart
move_to $PODMAN
check "the node finds an engine that appears later" eventually 30 is Ready state
check "at Podman's socket" is $PODMAN engine
check "  which it stores as the golden file has it" \
	is "$(cat "$LAB_TREE/tests/golden/folder/engine")" x 1 cat /var/lib/swarmbox/engine
check "and runs a task there" sb 1 service create --name web lab/box
check "the doctor checks that engine" doctor_is_content

check "Docker is installed" other_engine $DOCKER
move_to $HIDDEN
check "a restart, before Podman is up" restart
check "the node keeps its engine" always 2 is $PODMAN engine
check "the doctor misses that one" has "no engine answers at unix://$PODMAN" sb 1 doctor
sb_kill 1 TERM
check "also without a daemon" has "no engine answers at unix://$PODMAN" sb 1 doctor
move_to $PODMAN
check "the node starts" start 1
check "and works" eventually 30 is Ready state
check "leave" is 'Node left the swarm.' sb 1 leave --force
check "which forgets the engine" eventually 10 is $DOCKER engine

move_to /run/own.sock
check "our socket is no engine" fails "own socket" sb 1 init --engine unix:///run/swarmbox/docker.sock
check "a running daemon takes --engine" sb 1 init --engine unix:///run/own.sock
check "and uses it" eventually 30 is Ready state
check "a restart" restart
check "the node has kept it" is /run/own.sock engine
check "leave" sb 1 leave --force
sb_kill 1 TERM
check "a daemon with an option of its own" sb 1 manager --foreground=false --engine unix:///run/own.sock
check "refuses another engine" fails 'with --engine unix:///run/own.sock' sb 1 init --engine unix://$PODMAN
check "the doctor asks the daemon for its engine" doctor_is_content
sb_kill 1 TERM

x 1 rm $DOCKER
move_to $BALENA
check "init finds balenaEngine" says "engine at unix://$BALENA" sb 1 init
check "leave" sb 1 leave --force
move_to $PODMAN
x 1 ln -s $PODMAN $DOCKER
check "behind a link, a node takes Podman's own socket" says "engine at unix://$PODMAN" sb 1 init
check "leave" sb 1 leave --force

x 1 rm $DOCKER
move_to $DOCKER
check "Podman is installed beside Docker" other_engine $PODMAN
check "init" sb 1 init
check "Docker comes first" is $DOCKER engine
move_to $HIDDEN
check "a restart, before Docker is up" restart
check "the node keeps Docker" always 2 is $DOCKER engine
move_to $DOCKER
lab_end
