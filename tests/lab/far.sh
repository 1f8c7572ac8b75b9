# shellcheck shell=bash
# Shared by test_high_latency.sh and tests/bench/far. Sourced after lib.sh.

# project NAME COUNT RUNNING: writes a project with so many services, each with an image of its own on
# host 1. Only the first RUNNING have a container; the first has a volume, a port and a file.
project() {
	mkdir -p "$LAB_TMP/$1"
	echo hello >"$LAB_TMP/$1/greeting"
	for i in $(seq "$2"); do
		d 1 tag lab/box "${IMAGE:-box}:$i" || return
		echo "  s$i:
    image: ${IMAGE:-box}:$i
    command: sh -c 'echo started; exec sleep 9999'
    deploy: {replicas: $((i <= $3)), placement: {constraints: [node.hostname==h1]}}"
		[ "$i" != 1 ] || echo "    ports: ['$((8000 + $2)):80']
    volumes: ['data:/data', './greeting:/greeting:ro']"
	done | cat <(echo 'services:') - <(echo 'volumes: {data: {}}') >"$LAB_TMP/$1/compose.yaml"
}

# compose I NAME ARG...: runs compose on host I for the project NAME.
compose() { sb "$1" compose --project-directory "$LAB_TMP/$2" "${@:3}"; }
