# shellcheck shell=bash
# Sourced after lib.sh by the labs that run this folder's tests.

# The slow tests need these clients from npm.
[ -n "${SHORT:-}" ] || { ws=$("$LAB_TREE/tools/pinned" ws) && export NODE_PATH=${ws%/ws}; }
[ -n "${SHORT:-}" ] || { grpc=$("$LAB_TREE/tools/pinned" grpc-js) && NODE_PATH+=:${grpc%/@grpc/grpc-js}; }

# alone MODULE [BINARY]: tests lb without a swarm, in a network of its own.
alone() {
	# shellcheck disable=SC2016 # for the inner shell
	SWARMBOX=${2:-$SWARMBOX} PYTHONPATH=$LAB_TREE/tests/lab/balancer unshare -n -p -f --kill-child --mount-proc \
		sh -c 'ip link set lo up && python3 -B -W ignore -m unittest "$0"' "$1"
}
