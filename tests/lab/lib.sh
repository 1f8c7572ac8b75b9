# shellcheck shell=bash
# Sourced by every lab test (tests/lab/test_*.sh). A test is a bash script:
#
#	. "$(dirname "$0")/lib.sh"
#	lab_begin 1                              # hosts, and dockerd arguments if wanted
#	check "a swarm of one" sb 1 init
#	check "two run" eventually 5 is 2 running 1
#	lab_end
#
# Run it by itself or by tests/lab/run. Environment: SWARMBOX, the binary (build/swarmbox);
# LAB_NAME, to keep labs of several people apart; LAB_SHARED, set by run: the name of a lab of one
# host that stays up for all files that need no more.
set -u
LAB_TREE=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
LAB=$LAB_TREE/tools/lab
. "$LAB_TREE/tools/lab_hosts.sh"
SWARMBOX=$(readlink -f "${SWARMBOX:-$LAB_TREE/build/swarmbox}")
KVLOAD=${KVLOAD:-${BUILD:-$LAB_TREE/build}/kvload}
LAB_TMP=                # a folder of the test's own, gone at the end
lab_own=                # the name of the lab that this test brought up
lab_passed=0 lab_failed=0 lab_skipped=0 lab_done=

# lab_begin N [DOCKERD ARG...]: N clean hosts with the image lab/box. One host without arguments is
# the shared one, if it exists; N may be 0.
lab_begin() {
	local n=$1
	shift
	trap lab_leave EXIT
	trap 'exit 1' INT TERM
	LAB_TMP=$(mktemp -d)
	[ "$n" != 0 ] || return 0
	if [ "$n" = 1 ] && [ $# = 0 ] && [ -n "${LAB_SHARED:-}" ] && [ -z "${LAB_INIT:-}${LAB_DISK_MB:-}" ]; then
		export LAB_NAME=$LAB_SHARED
		if "$LAB" pid 1 >/dev/null; then host_clean 1; else lab_new 1; fi && return
		exit 1
	fi
	export LAB_NAME=${LAB_SHARED:-${LAB_NAME:-labtest}}-own
	lab_own=$LAB_NAME
	lab_new "$n" "$@" || exit 1
}

# A killed test may have left a lab with this name.
lab_new() { "$LAB" down && "$LAB" up "$@" && "$LAB" image; }

# host_clean I: host I as new: no process, container, image but lab/box, network, file or
# daemon.json of before. It is a power cycle with an empty disk, so nothing can be forgotten.
host_clean() {
	local dir
	dir=$("$LAB" dir "$1")
	"$LAB" crash "$1"
	rm -rf --one-file-system "${dir:?}"
	"$LAB" boot "$1" && "$LAB" image
}

lab_leave() {
	[ -z "$lab_own" ] || "$LAB" down
	rm -rf "${LAB_TMP:?}"
	[ -n "$lab_done" ] || echo "${0##*/} ended early" >&2
}

# lab_end: the summary, always a test's last line. Exit 1 if a check failed.
lab_end() {
	lab_done=yes
	echo "$lab_passed passed, $lab_failed failed, $lab_skipped skipped"
	[ $lab_failed = 0 ]
	exit
}

# check NAME CMD...: passes if CMD succeeds; else shows what it printed.
check() {
	local name=$1 from=${EPOCHREALTIME/[.,]/} ms
	shift
	if "$@" >"$LAB_TMP/out" 2>&1 </dev/null; then
		ms=$(((${EPOCHREALTIME/[.,]/} - from) / 1000))
		lab_passed=$((lab_passed + 1))
		echo "ok    $name ($ms ms)"
		return 0
	fi
	lab_failed=$((lab_failed + 1))
	echo "FAIL  $name: $*"
	sed 's/^/      /' "$LAB_TMP/out"
	return 1
}

# skip NAME WHY: a check that is not possible here.
skip() {
	lab_skipped=$((lab_skipped + 1))
	echo "SKIP  $1: $2"
}

# unavailable NAME WHY: a check lacks a program or a download. With CI=true that is a failure.
unavailable() {
	[ "${CI:-}" = true ] || { skip "$@"; return; }
	lab_failed=$((lab_failed + 1))
	echo "FAIL  $1: $2"
}

# only_slow WHAT: ends the test here, except in `make check-slow`. Comes before lab_begin.
only_slow() {
	[ -z "${SLOW:-}" ] || return 0
	skip "$1" "only in make check-slow"
	lab_end
}

# A pause without a process: nothing ever comes out of this pipe.
exec {lab_silence}<> <(:)
lab_pause() { ! read -rt 0.1 -u "$lab_silence"; }

# eventually SECONDS CMD...: repeats CMD until it succeeds; prints the last output.
eventually() {
	local end=$((${EPOCHREALTIME/[.,]/} + $1 * 1000000))
	shift
	until "$@" >"$LAB_TMP/last" 2>&1; do
		if [ "${EPOCHREALTIME/[.,]/}" -gt $end ]; then
			cat "$LAB_TMP/last"
			return 1
		fi
		lab_pause
	done
}

# always SECONDS CMD...: repeats CMD during this time; it must succeed each time.
always() {
	local end=$((${EPOCHREALTIME/[.,]/} + $1 * 1000000))
	shift
	while [ "${EPOCHREALTIME/[.,]/}" -lt $end ]; do
		"$@" || return 1
		lab_pause
	done
}

# not CMD...: CMD fails.
not() { ! "$@"; }

# is TEXT CMD...: CMD succeeds and prints exactly TEXT (newlines at the end aside).
is() {
	local want=$1 got
	shift
	got=$("$@" 2>&1) && [ "$got" = "$want" ] && return
	printf 'wanted: %s\ngot:    %s\n' "$want" "$got"
	return 1
}

# has REGEX CMD...: CMD prints a line that matches, whether it succeeds or not.
has() {
	local want=$1 got
	shift
	got=$("$@" 2>&1)
	grep -qE -- "$want" <<<"$got" && return
	printf 'wanted: %s\ngot:    %s\n' "$want" "$got"
	return 1
}

# fails REGEX CMD...: CMD fails and says why in one line that matches.
fails() {
	local want=$1 got
	shift
	if got=$("$@" 2>&1); then
		echo "wanted: a failure; got: $got"
		return 1
	fi
	[ "$(wc -l <<<"$got")" = 1 ] && grep -qE -- "$want" <<<"$got" && return
	printf 'wanted, in one line: %s\ngot: %s\n' "$want" "$got"
	return 1
}

# kvload_make: builds the clients' program if necessary.
kvload_make() {
	[ -x "$KVLOAD" ] || make -s -C "$LAB_TREE" BUILD="$(dirname "$KVLOAD")" "$KVLOAD" >&2
}

# In host I: a command, the engine's CLI, swarmbox, docker's CLI against swarmbox.
x() { (host_enter "$@"); }
d() { (host_docker "$1" /run/docker.sock "${@:2}"); }
api() { (host_docker "$1" /run/swarmbox/docker.sock "${@:2}"); }
sb() { (host_enter "$1" "$SWARMBOX" "${@:2}"); }

# A swarm's nodes: where host I is reached; I's word for the token of a role; I joins; I runs again.
address() { echo "$("$LAB" ip "$1"):2377"; }
token() { sb "$1" swarm join-token -q "${@:2}"; }
join() { sb "$1" join --advertise-addr "$(address "$1")" "${@:2}"; }
start() { sb "$1" manager --foreground=false; }

# daemon I: the pid of host I's daemon there, without lb and the others that it starts.
daemon() {
	x "$1" sh -c 'for p in /proc/[0-9]*; do
			case $(readlink $p/exe) in */swarmbox*) ;; *) continue ;; esac
			tr "\0" " " <$p/cmdline | grep -qE " (lb|dns|tunnel) " || echo ${p#/proc/}
		done'
}

# sb_kill I [SIGNAL]: each swarmbox process of host I gets SIGNAL (KILL); returns when all are gone.
sb_kill() {
	x "$1" sh -c 'pids() {
			ls -l /proc/[0-9]*/exe 2>/dev/null |
				sed -n "s,.* /proc/\([0-9]*\)/exe -> .*/swarmbox.*,\1,p"
		}
		p=$(pids)
		[ -z "$p" ] || kill -'"${2:-KILL}"' $p
		# A dying process has lost its program, but not yet its sockets and locks.
		dying() { for k in $p; do grep -qs "^State:[^Z]*$" /proc/$k/task/*/status && return; done; false; }
		for n in $(seq 500); do dying || [ -n "$(pids)" ] || exit 0; sleep 0.02; done
		echo "swarmbox does not stop"; exit 1'
}

# sb_signal I SIGNAL REGEX: host I's swarmbox processes with such a command line get SIGNAL.
DAEMON=' (init|join|manager|worker) '
sb_signal() {
	x "$1" sh -c 'for p in /proc/[0-9]*; do
			case $(readlink $p/exe) in */swarmbox*) ;; *) continue ;; esac
			tr "\0" " " <$p/cmdline | grep -qE "'"$3"'" && kill -'"$2"' ${p#/proc/}
		done; true'
}

# version_new VERSION: copies the binary, gives the copy that version, and prints its path.
version_new() {
	mkdir -p "$LAB_TMP/$1"
	VERSION=$1 perl -0777 -pe 's/(@\(#\)swarmbox \0\0..).{48}/$1 . pack("a48", $ENV{VERSION})/se or die' \
		"$SWARMBOX" >"$LAB_TMP/$1/swarmbox" && chmod +x "$LAB_TMP/$1/swarmbox" && echo "$LAB_TMP/$1/swarmbox"
}

# version_running I: the version of host I's daemon.
version_running() {
	x "$1" curl -si -m 20 --unix-socket /run/swarmbox/docker.sock http://swarm/v1/log/level |
		sed -n 's,^Server: .*swarmbox-\([^ ]*\).*,\1,p'
}

# running I [FILTER...]: the number of host I's running containers.
running() {
	local i=$1
	shift
	d "$i" ps -q "$@" | wc -l
}

# traffic_server OPTION...: creates a service of web servers that end gracefully (traffic.py).
traffic_server() {
	local mount=--mount=type=bind,readonly
	sb 1 service create "$@" --stop-signal SIGTERM --health-interval 1s \
		--health-cmd 'wget -q -O /dev/null http://127.0.0.1/' \
		$mount,source=/usr,target=/usr $mount,source=/lib,target=/lib $mount,source=/lib64,target=/lib64 \
		"$mount,source=$LAB_TREE/tests/lab/traffic.py,target=/traffic.py" \
		lab/box /usr/bin/python3 /traffic.py serve
}
