#!/bin/bash
# The helpers of lib.sh and tests/lab/stage can fail: a negative check does when its command fails, and
# with CI=true a skip does.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 0
here=$LAB_TREE/tests/lab

refuses() { ! "$@"; }
# script LINES: runs these lines as a lab test, with no extra time added to its waits
# (LAB_PATIENCE_S=0).
script() { LAB_PATIENCE_S=0 bash -c ". '$here/lib.sh'; lab_begin 0; $1; lab_end"; }

check "not has: no such line" not has secret echo other
check "not has: no output" not has secret true
check "not is: another text" not is a echo b
check "not: test says no" not test -e /nonexistent
check "is: nothing is counted" is 0 eval 'true | wc -l'
check "has: a line of a failed command" has why sh -c 'echo why; false'
check "exits: one of two" exits '7|28' sh -c 'exit 28'
check "says: a program that goes on" says ready INT sh -c 'echo ready; sleep 600'
while read -r line; do
	check "fails: $line" refuses eval "$line"
done <<'END'
not has secret echo secret
not has secret false
not has secret sh -c 'echo other; exit 7'
not has secret no-such-program
not has '(' echo text
not is a echo a
not is a false
not true
not no-such-program
not grep -q secret /nonexistent
not cat /nonexistent
not eval 'cat /nonexistent | grep -q secret'
not sh -c 'kill -9 $$'
not not no-such-program
LAB_NAME=off$$ not x 1 test -e /nonexistent
LAB_NAME=off$$ not has secret sb 1 secret ls
LAB_NAME=off$$ is 0 running 1
LAB_NAME=off$$ is "" holders 1 -F secret /run
is "" false
is "" eval 'false | sort'
is 0 eval 'false | wc -l'
exits '7|28' sh -c 'exit 127'
PATIENCE_S=-10 says ready TERM true
fails why sh -c 'echo why'
always 1 not has secret false
PATIENCE_S=0 eventually 0 not has secret false
END

# These run against a lab that is not up, so that they kill nothing if the safeguard is broken.
for line in 'sb_kill 0' 'sb_signal 0 TERM .' 'daemon 0' "$LAB stop 0" "$LAB kill 0"; do
	LAB_NAME=off$$ check "the wire's processes are not searched: ${line##*/}" \
		fails 'no processes of its own|count from 1' eval "$line"
done

check "a missed goal is no failure" has '^0 passed, 0 failed' script 'BENCH=; goal ms 9 1'
check "but in a benchmark" has '^1 passed, 1 failed' script 'BENCH=1; goal ms 9 1; goal ms 1 9'
check "a missing program is a skip" has '0 failed, 1 skipped' script 'CI=; unavailable a b'
check "with CI=true a failure" exits 1 script 'CI=true; unavailable a b'

echo 'open-fault It is not mended.' >"$LAB_TMP/known"
known() { script "KNOWN_FAULTS=$LAB_TMP/known; check_known $*"; }
check "a known fault is named, and no failure" is $'KNOWN open-fault: a\n1 passed, 0 failed, 0 skipped' known open-fault a false
check "but one if its check passes" exits 1 known open-fault a true
check "another fault is a failure" exits 1 known open a false
check "a mended one passes" has '^ok' known open a true

# stage LINES [WORD...]: runs a test of these lines through tests/lab/stage, after `env WORD...`.
stage() {
	echo ". '$here/lib.sh'; $1" >"$LAB_TMP/test.sh"
	env -u SWARMBOX_LAB -u LAB_ENGINE -u LAB_STORE -u LAB_CPU_FILE "${@:2}" "$here/stage" "$LAB_TMP/test.sh"
}
check "a failed file fails its stage" exits 1 stage 'exit 1'
check "so does one that hangs" has 'FAIL .* ran past 1 s' stage 'sleep 600' LAB_LIMIT_S=1
no_lab=(setpriv --bounding-set -sys_admin)
check "without namespaces the lab is skipped" has '^0 passed, 0 failed, 1 skipped' stage true CI= "${no_lab[@]}"
check "with CI=true it fails" has '^0 passed, 1 failed' stage true CI=true "${no_lab[@]}"
check "also by its status" exits 1 stage true CI=true "${no_lab[@]}"
check "without its engine it always fails" has '^FAIL  no engine none' stage true CI= ENGINE=none ENGINES_DIR="$LAB_TMP"
check "hosts lie in memory" is tmpfs stage 'stat -fc %T "$SWARMBOX_LAB"'
check "unless they need a disk" is "" stage 'echo "${SWARMBOX_LAB:-}"' LAB_ON_DISK=1

# The container and the daemon each end after 3 s of CPU time. Then the test is killed.
stage 'lab_begin 1; x 1 docker info; burn="ulimit -t 3; while :; do :; done"
	d 1 run lab/box sh -c "($burn); true"; x 1 setsid -f sh -c "$burn" | cat; kill -9 $$' \
	LAB_CPU_FILE="$LAB_TMP/cpu" TMPDIR="$LAB_TMP" >"$LAB_TMP/info" 2>&1
for fact in 'Server Version: 26\.' io.containerd.snapshotter '^ Version: +29\.' 'buildx: Docker Buildx'; do
	check "the default engine has $fact" has "$fact" cat "$LAB_TMP/info"
done
check "a killed test leaves no host" not has "^$LAB_NAME" ls /run/netns
check "its cost includes containers and daemons" is 2 awk '$1 > 2.8e6 { n++ } END { print n }' "$LAB_TMP/cpu"

# wrong REGEX: succeeds if no test has a matching line.
wrong() { not grep -nE --exclude=test_helpers.sh -- "$1" "$here"/*/test_*.sh; }
check "no test negates a pipeline to grep" wrong '(^|[[:space:]'\''"])(!|not) [^|;&]*\| *grep'
check "none hides the failure of a command that should print nothing" \
	wrong 'is ("" |0 ).*(; *|\|\| *)(true|:)['\''"]*$'
check "none searches for processes from the wire, which sees those of all labs" wrong \
	'\bx 0 .*\b(pkill|pgrep|pidof|killall)\b'
check "none mounts a loop device that /dev may lack" wrong 'mount .*-o *loop'
check "none enters a host's network without its files" wrong \
	'(^[[:space:]]*|["(;]|exec )(nsenter --net|ip netns exec)'
lab_end
