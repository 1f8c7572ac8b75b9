# shellcheck shell=bash
# Sourced by every lab test (tests/lab/SUBJECT/test_*.sh). A test is a bash script:
#
#	. "$(dirname "$0")/../lib.sh"
#	lab_begin 1                              # hosts, and dockerd arguments if wanted
#	check "a swarm of one" sb 1 init
#	check "two run" eventually 5 is 2 running 1
#	lab_end
#
# Give it a line in tests/stages.txt, and run it by tests/lab/run. By itself, it gets this machine's
# dockerd. Environment: SWARMBOX, the binary (build/swarmbox); LAB_NAME, to keep labs of several people
# apart; CI=true, see `unavailable`; BENCH=1, see `goal`.
#
# No test depends on the machine's speed. A limit on a wait is the time that a quiet machine should
# need, plus PATIENCE_S. Only tests/bench/reactions holds the product to the time itself.
set -u
LAB_TREE=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
[ ! -f "$0" ] || "$LAB_TREE/tools/isolate" --is-active || exec "$LAB_TREE/tools/isolate" --online bash "$0" "$@"
LAB=$LAB_TREE/tools/lab
. "$LAB_TREE/tools/lab_hosts.sh"
SWARMBOX=$(readlink -f "${SWARMBOX:-$LAB_TREE/build/swarmbox}")
KVLOAD=${KVLOAD:-${BUILD:-$LAB_TREE/build}/kvload}
RELEASE=d94d3e7d                        # from which the tests upgrade: the last one, 0.8
RELEASE_0_7=25d82f3d                    # for the labs of what 0.7 has stored
NEW_LEVEL=8                             # to which a swarm then rises
KNOWN_FAULTS=$LAB_TREE/tests/known-faults.txt
PATIENCE_S=${LAB_PATIENCE_S:-60}
# With LAB_IP=6 the wire has no IPv4: WIRE is the version of IP there, and WIRE_TABLES filters it.
WIRE=4 WIRE_TABLES=iptables
[ "${LAB_IP:-}" != 6 ] || WIRE=6 WIRE_TABLES=ip6tables
LAB_TMP=                # a folder of the test's own, gone at the end
lab_passed=0 lab_failed=0 lab_skipped=0 lab_done=

# lab_begin N [DOCKERD ARG...]: N clean hosts with the image lab/box. N may be 0.
lab_begin() {
	local n=$1
	shift
	trap lab_leave EXIT
	trap 'exit 1' INT TERM
	LAB_TMP=$(mktemp -d)
	export LAB_NAME=${LAB_NAME:-labtest}-own
	[ "$n" = 0 ] || lab_new "$n" "$@" || exit 1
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
	[ ! -e "/run/netns/$LAB_NAME" ] || "$LAB" down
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
	PATIENCE_S=0                    # the file has failed; later waits may be in vain
	echo "FAIL  $name: $*"
	sed 's/^/      /' "$LAB_TMP/out"
	return 1
}

# check_known FAULT NAME CMD...: a check that must fail while tests/known-faults.txt has this fault.
# It has no patience then. Without that line, it is an ordinary check.
check_known() {
	grep -q "^$1[[:space:]]" "$KNOWN_FAULTS" || { check "${@:2}"; return; }
	if PATIENCE_S=0 "${@:3}" >"$LAB_TMP/out" 2>&1 </dev/null; then
		lab_failed=$((lab_failed + 1))
		echo "FAIL  $2: passes, although $1 is a known fault; delete it from tests/known-faults.txt"
		return 1
	fi
	lab_passed=$((lab_passed + 1))
	echo "KNOWN $1: $2"
}

# check_known_on REGEX FAULT NAME CMD...: the fault shows only if host 1 matches, in words such as
# "cli29 docker26 containerd" or "cli29 podman5 classic". Elsewhere, it is an ordinary check.
check_known_on() {
	if [[ $(engine_words 1) =~ $1 ]]; then check_known "${@:2}"; else check "${@:3}"; fi
}

engine_words() {
	local cli server product name=docker
	read -r cli server product < <(d "$1" version -f '{{.Client.Version}} {{.Server.Version}} {{(index .Server.Components 0).Name}}')
	[[ $product != Podman* ]] || name=podman
	echo "cli${cli%%.*} $name${server%%.*} $(store_of "$1")"
}

store_of() {
	local status
	status=$(d "$1" info -f '{{.DriverStatus}}') || return
	if [[ $status == *io.containerd.snapshotter* ]]; then echo containerd; else echo classic; fi
}

# goal NAME VALUE LIMIT: a measured time, which should be at most LIMIT. A check only in a benchmark.
goal() {
	if [ -n "${BENCH:-}" ]; then
		check "$1: $2, at most $3" test "$2" -le "$3"
	else
		echo "time  $1: $2"
	fi
}

# skip NAME WHY: a check that does not apply to this run, engine or processor.
skip() {
	lab_skipped=$((lab_skipped + 1))
	echo "SKIP  $1: $2"
}

# unavailable NAME WHY: a check for which a program or an engine is missing. With CI=true that is a failure.
unavailable() {
	[ "${CI:-}" = true ] || { skip "$@"; return; }
	lab_failed=$((lab_failed + 1))
	echo "FAIL  $1: $2, and with CI=true no check may be skipped for that"
}

# pinned_find VARIABLE NAME: sets the variable to that program of tools/pinned, or ends the test. Comes
# before lab_begin.
pinned_find() {
	local found
	found=$("$LAB_TREE/tools/pinned" "$2" 2>&1) && printf -v "$1" %s "$found" && return
	unavailable "$2" "$found"
	lab_end
}

# A pause without a process: nothing ever comes out of this pipe.
exec {lab_silence}<> <(:)
lab_pause() { ! read -rt "${1:-0.1}" -u "$lab_silence"; }

# eventually SECONDS CMD...: repeats CMD until it succeeds, which should take at most this time. Gives
# up PATIENCE_S later, and prints the last output. A long wait asks less often, except in a benchmark.
eventually() {
	local end=$((${EPOCHREALTIME/[.,]/} + ($1 + PATIENCE_S) * 1000000)) lab_tries=0
	shift
	until "$@" >"$LAB_TMP/last" 2>&1; do
		if [ "${EPOCHREALTIME/[.,]/}" -gt $end ]; then
			cat "$LAB_TMP/last"
			return 1
		fi
		if [ $((++lab_tries)) -le 10 ] || [ -n "${BENCH:-}" ]; then lab_pause; else lab_pause 0.4; fi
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

# not CMD...: CMD answers no, as test, grep, `is` and `has` do: with status 1 and without an error
# message. Any other failure is no answer. For a command that must fail, see `fails` and `exits`.
not() {
	local errors status
	{ errors=$("$@" 2>&1 >&3 3>&-); } 3>&1
	status=$?
	[ $status = 1 ] && [ -z "$errors" ] && return
	printf 'wanted: no; got: status %s\n%s\n' $status "$errors"
	return $((status == 0 ? 1 : 2))
}

# is TEXT CMD...: CMD succeeds and prints exactly TEXT (newlines at the end aside). Status 1: it prints
# another text; 2: it fails. If TEXT is empty or 0, each command of its pipelines must succeed.
is() {
	local want=$1 got status
	shift
	got=$([ -n "${want#0}" ] || set -o pipefail; "$@" 2>&1)
	status=$?
	[ $status = 0 ] && [ "$got" = "$want" ] && return
	printf 'wanted: %s\ngot:    %s\nstatus: %s\n' "$want" "$got" $status
	return $((status == 0 ? 1 : 2))
}

# has REGEX CMD...: CMD prints a line that matches, whether it succeeds or not. Status 1: it succeeds
# without such a line; 2: it fails without one.
has() {
	local want=$1 got status
	shift
	got=$("$@" 2>&1)
	status=$?
	grep -qE -- "$want" <<<"$got" && return
	[ $? = 1 ] || return 2
	printf 'wanted: %s\ngot:    %s\nstatus: %s\n' "$want" "$got" $status
	return $((status == 0 ? 1 : 2))
}

# says REGEX SIGNAL PROGRAM...: a program that keeps running prints such a line, and then gets the signal.
# Its output is in $LAB_TMP/said.
says() {
	local pid status
	: >"$LAB_TMP/said"
	timeout -k 5 $((20 + PATIENCE_S)) "${@:3}" >>"$LAB_TMP/said" 2>&1 &
	pid=$!
	eventually 10 has "$1" cat "$LAB_TMP/said"
	status=$?
	kill "-$2" $pid 2>/dev/null
	wait $pid
	return $status
}

# exits STATUS CMD...: CMD ends with this status, or with one of several, as in '7|28'.
exits() {
	"${@:2}"
	local status=$?
	[[ $status =~ ^($1)$ ]] && return
	echo "wanted: status $1; got: $status"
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

# image_import I ARG...: `docker import` of the archive on stdin. containerd's store would take seconds
# to compress it, so it gets gzip's format without compression.
image_import() {
	python3 -c 'import gzip, shutil, sys
with gzip.GzipFile("", "wb", 0, sys.stdout.buffer, 0) as out: shutil.copyfileobj(sys.stdin.buffer, out)' |
		d "$1" import "${@:2}"
}

# A swarm's nodes: where host I is reached; I's word for the token of a role; I joins; I runs again.
bare_address() { "$LAB" ip "$1" | tr -d '[]'; }
address() { echo "$("$LAB" ip "$1"):2377"; }
token() { sb "$1" swarm join-token -q "${@:2}"; }
join() { sb "$1" join --advertise-addr "$(address "$1")" "${@:2}"; }
start() { sb "$1" manager --foreground=false; }

# has_own_processes I: on the wire (0), a search would find the processes of the whole machine.
has_own_processes() { [ "$1" -ge 1 ] || ! echo "host $1 has no processes of its own" >&2; }

# daemon I: the pid of host I's daemon there, without lb and the others that it starts.
daemon() {
	has_own_processes "$1" || return
	x "$1" sh -c 'for p in /proc/[0-9]*; do
			case $(readlink $p/exe) in */swarmbox*) ;; *) continue ;; esac
			tr "\0" " " <$p/cmdline | grep -qE " (lb|dns|tunnel|standby) " ||
				sed -n "s/^PPid:/${p#/proc/}/p" $p/status
		done 2>/dev/null' |
		awk '{ parent[$1] = $2 } END { for (p in parent) if (!(parent[p] in parent)) print p }'
}

# sb_kill I [SIGNAL]: each swarmbox process of host I gets SIGNAL (KILL); returns when all are gone.
sb_kill() {
	has_own_processes "$1" || return
	x "$1" sh -c 'pids() {
			ls -l /proc/[0-9]*/exe 2>/dev/null |
				sed -n "s,.* /proc/\([0-9]*\)/exe -> .*/swarmbox.*,\1,p"
		}
		p=$(pids)
		[ -z "$p" ] || kill -'"${2:-KILL}"' $p
		# A dying process has lost its program, but not yet its sockets and locks.
		dying() { for k in $p; do grep -qs "^State:[^Z]*$" /proc/$k/task/*/status && return; done; false; }
		# So may a child that the daemon has forked after that list was made.
		locked() { [ -e /var/lib/swarmbox/lock ] && ! flock -ns /var/lib/swarmbox/lock true; }
		for n in $(seq '$(((10 + PATIENCE_S) * 50))'); do
			dying || [ -n "$(pids)" ] || locked || exit 0
			# The daemon may have started lb again, between that signal and its own.
			[ '"${2:-KILL}"' != KILL ] || for k in $(pids); do p="$p $k"; kill -KILL $k 2>/dev/null; done
			sleep 0.02
		done
		echo "swarmbox does not stop"; exit 1'
}

# sb_signal I SIGNAL REGEX: host I's swarmbox processes with such a command line get SIGNAL.
DAEMON=' (init|join|manager|worker) '
sb_signal() {
	has_own_processes "$1" || return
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

# has_openssl FILE: that swarmbox is the build with OpenSSL.
has_openssl() { grep -q 'ECDHE[+]AES128[+]AESGCM' "$1"; }

# version_running I: the version of host I's daemon.
version_running() {
	x "$1" curl -si -m 20 --unix-socket /run/swarmbox/docker.sock http://swarm/v1/log/level |
		sed -n 's,^Server: .*swarmbox-\([^ ]*\).*,\1,p'
}

# running I [FILTER...]: the number of host I's running containers.
running() {
	local ids
	ids=$(d "$1" ps -q "${@:2}") && wc -w <<<"$ids"
}

# holders I OPTION PATTERN PATH...: host I's files that grep finds with this option (-E or -F). The paths
# must exist; files below them may vanish meanwhile.
holders() {
	x "$1" sh -c 'option=$1 pattern=$2; shift 2
		ls -d "$@" >/dev/null && { grep -rlas "$option" -e "$pattern" "$@"; [ $? -le 2 ]; }' - "${@:2}"
}

# attempts I ADDRESS CMD...: how many connections host I tries to open to ADDRESS while CMD succeeds
# eight times.
attempts() {
	local status=0 ip=ip
	[[ $2 != *:* ]] || ip=ip6
	x "$1" nft "add table $ip attempts; add chain $ip attempts c { type filter hook postrouting priority 0; }
		add rule $ip attempts c $ip daddr $2 tcp flags & (syn | ack) == syn counter" || return 1
	for _ in {1..8}; do "${@:3}" >/dev/null || status=1; done
	x "$1" nft list table $ip attempts | grep -oP 'packets \K\d+' || status=1
	x "$1" nft delete table $ip attempts && return $status
}

# ingress_address I SERVICE: where the service's task on host I gets the connections to published ports.
ingress_address() {
	d "$1" inspect -f '{{(index .NetworkSettings.Networks "0-ingress").IPAddress}}' \
		"$(d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2")"
}

# traffic_server OPTION...: creates a service of web servers that end gracefully (traffic.py).
traffic_server() {
	local mount=--mount=type=bind,readonly
	sb 1 service create "$@" --stop-signal SIGTERM --health-interval 1s --health-retries 60 \
		--health-cmd 'wget -q -O /dev/null http://127.0.0.1/' \
		$mount,source=/usr,target=/usr $mount,source=/lib,target=/lib $mount,source=/lib64,target=/lib64 \
		"$mount,source=$LAB_TREE/tests/lab/traffic.py,target=/traffic.py" \
		lab/box /usr/bin/python3 /traffic.py serve
}
