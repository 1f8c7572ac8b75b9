# shellcheck shell=bash
# Enters the lab's hosts. Sourced by tools/lab, and by tests/lab/lib.sh, because tests do this
# thousands of times: here it costs no process but the command's own.

# host_pid I: sets REPLY to the outer pid of host I's pid 1, if that host runs. A recorded pid counts
# only if the process lives in this host's net namespace, so a reused number is never taken for it.
host_pid() {
	local lab=${LAB_NAME:-lab} dir=h$1 ns=${LAB_NAME:-lab}-h$1
	[ "$1" != 0 ] || dir=wire ns=$lab
	{ read -r REPLY <"${SWARMBOX_LAB:-/tmp/swarmbox-lab}/$lab/$dir/init.pid"; } 2>/dev/null &&
		[ "/proc/$REPLY/ns/net" -ef "/run/netns/$ns" ]
}

host_is_off() {
	echo "lab: host $1 is off" >&2
	exit 125
}

# host_enter I CMD...: becomes CMD in host I (0: on the wire). The pid namespace is the engine's own,
# so a State.Pid from `docker inspect` is usable here.
host_enter() {
	local spaces=(-m -u -i -n -p -r)
	[ "$1" != 0 ] || spaces=(-m -n)
	host_pid "$1" || host_is_off "$1"
	unset {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY       # the lab reaches no proxy
	# cd after entering: a working folder from outside would lead past the host's mounts.
	exec nsenter -t "$REPLY" "${spaces[@]}" -- \
		sh -c 'cd "$0" 2>/dev/null || cd /; exec "$@"' "$PWD" "${@:2}"
}

# host_docker I SOCKET ARG...: becomes docker's CLI, connected to this socket of host I.
host_docker() {
	host_pid "$1" || host_is_off "$1"
	exec docker -H "unix:///proc/$REPLY/root$2" "${@:3}"
}

# cgroup_cpu FOLDER: prints the CPU time of this cgroup in microseconds, if it is one of version 2.
cgroup_cpu() { [ ! -e "$1/cpu.stat" ] || sed -n 's/^usage_usec //p' "$1/cpu.stat"; }
