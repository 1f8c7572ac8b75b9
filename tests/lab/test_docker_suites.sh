#!/bin/bash
# The integration tests of docker-py and dockerode, against Docker's swarm mode on host 1 and against
# swarmbox on host 2. They are fetched from $DOCKER_PY_GIT and $DOCKERODE_GIT. The lab has no registry, so
# lab/box stands in for their images, and tests that pull fail on both hosts.
. "$(dirname "$0")/lib.sh"
only_slow "other projects' tests"
lab_begin 2
T=$LAB_TMP
PYTHON_TESTS=(api_{client,config,container,exec,network,secret,service,swarm,volume} client
	models_{networks,nodes,services,swarm})

fetch_python() { git clone -q -b 7.1.0 "${DOCKER_PY_GIT:-https://github.com/docker/docker-py}" "$T/docker-py"; }
fetch_node() {
	git clone -q -b v4.0.9 "${DOCKERODE_GIT:-https://github.com/apocas/dockerode}" "$T/dockerode" &&
		(cd "$T/dockerode" && npm install --ignore-scripts --no-audit --no-package-lock)
}
run_python() {
	cd "$T/docker-py" && x "$1" env DOCKER_TEST_API_VERSION=1.41 timeout 900 /usr/bin/python3 -m pytest -q \
		--junitxml "$T/$1.xml" $(printf "tests/integration/%s_test.py " "${PYTHON_TESTS[@]}")
}
run_node() {
	cd "$T/dockerode" && x "$1" timeout 600 node_modules/.bin/mocha --exit --timeout 20000 -R xunit -O "output=$T/$1.xml"
}
both() {
	rm -f "$T"/[12].xml
	"$1" 1 >/dev/null & "$1" 2 >/dev/null & wait $(jobs -p)
	python3 "$LAB_TREE/tests/lab/docker/suites.py" "$T"/{1,2}.xml
}

# dockerode's tests know only the engine's own socket.
x 2 mv /run/docker.sock /run/engine.sock
check "swarmbox in the engine's place" sb 2 manager --foreground=false --engine unix:///run/engine.sock \
	--host unix:///run/docker.sock
for i in 1 2; do
	for name in alpine:3.10 alpine busybox ubuntu ubuntu:14.04; do d $i tag lab/box $name; done
done
for suite in ${SUITES:-python node}; do
	fetch_$suite >"$T/log" 2>&1 || { skip "$suite" "cannot be fetched: $(tail -n 1 "$T/log")"; continue; }
	check "$suite: what passes on Docker passes on swarmbox" both run_$suite && cat "$T/out"
	for i in 1 2; do d $i swarm leave --force >/dev/null 2>&1; done
done
lab_end
