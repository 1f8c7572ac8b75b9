#!/bin/bash
# The helpers of lib.sh and tests/lab/run can fail: a negative check does when its command fails, and
# with CI=true a skip does.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 0
here=$LAB_TREE/tests/lab

refuses() { ! "$@"; }
# script LINES: runs a test of these lines, without patience.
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

check "a missed goal is no failure" has '^0 passed, 0 failed' script 'BENCH=; goal ms 9 1'
check "but in a benchmark" has '^1 passed, 1 failed' script 'BENCH=1; goal ms 9 1; goal ms 1 9'
check "a missing program is a skip" has '0 failed, 1 skipped' script 'CI=; unavailable a b'
check "with CI=true a failure" exits 1 script 'CI=true; unavailable a b'
check "unlike a test for make check-slow" has '0 failed, 1 skipped' script 'CI=true SLOW=; only_slow a'

# A tree whose only test notes each run, and fails.
tree=$LAB_TMP/tree
mkdir -p "$tree/tests/lab" "$tree/tools"
cp "$here/run" "$tree/tests/lab"
ln -s /bin/true "$tree/tools/lab"
for name in one two; do
	echo "echo $name >>$tree/runs; echo '0 passed, 1 failed, 0 skipped'" >"$tree/tests/lab/test_$name.sh"
done
run() { LAB_JOBS=2 "$@" "$tree/tests/lab/run" test_one test_two; }
check "failed files fail the run" exits 1 run env
check "and do not run again" is $'one\ntwo' sort "$tree/runs"
no_lab=(setpriv --bounding-set -sys_admin)
check "without namespaces the lab is skipped" has '^0 passed, 0 failed, 2 skipped' run env CI= "${no_lab[@]}"
check "with CI=true it fails" has '^0 passed, 2 failed' run env CI=true "${no_lab[@]}"
check "also by its status" exits 1 run env CI=true "${no_lab[@]}"

# wrong REGEX: no test has such a line.
wrong() { not grep -nE --exclude=test_helpers.sh -- "$1" "$here"/test_*.sh; }
check "no test negates a pipeline to grep" wrong '(^|[[:space:]'\''"])(!|not) [^|;&]*\| *grep'
check "none hides the failure of a command that should print nothing" \
	wrong 'is ("" |0 ).*(; *|\|\| *)(true|:)['\''"]*$'
check "none enters a host's network without its files" wrong \
	'(^[[:space:]]*|["(;]|exec )(nsenter --net|ip netns exec)'
lab_end
