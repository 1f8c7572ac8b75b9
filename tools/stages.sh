# shellcheck shell=bash
# Runs the stages of tools/check and adds their numbers up.
#
# A stage is a command whose last count line reads "N passed, N failed" (it may add ", N skipped").
# A stage that ends badly without having counted a failure, or that counts nothing, is one failure.
# Each stage's output is printed whole when it ends, and kept in $logs/NAME.

logs=           # the folder of the stages' output
sums=           # this run's results: a file "NAME PASSED FAILED SKIPPED SECONDS" for each stage
chosen=()       # the stages to run; all if empty
sources=        # if set, a stage that has passed with this hash of the sources does not run again
no_skips=       # if set, a skipped test is a failure
listing=        # if set, stage only prints its name

# stages_begin FOLDER
stages_begin() {
	logs=$1
	mkdir -p "$logs" && sums=$(mktemp -d) || exit 1
	trap 'rm -rf "$sums"' EXIT
	# Background jobs ignore an interrupt from the keyboard, so all of the process group is told.
	trap 'trap "" TERM; kill 0; wait; exit 1' INT TERM
}

# stages_of FUNCTION...: prints the names of the stages that these functions would run.
stages_of() {
	local listing=1 function
	for function; do "$function"; done
}

is_chosen() { [ ${#chosen[@]} = 0 ] || [[ " ${chosen[*]} " == *" $1 "* ]]; }
has_passed() { [ -n "$sources" ] && [ "$(head -n 1 "$logs/$1.passed" 2>/dev/null)" = "$sources" ]; }

# has_work FUNCTION...: one of their stages must run.
has_work() {
	local name
	for name in $(stages_of "$@"); do
		if is_chosen "$name" && ! has_passed "$name"; then return 0; fi
	done
	return 1
}

# stage NAME COMMAND...: runs it, unless it is not chosen, has passed, or another job has taken it.
stage() {
	local passed failed
	[ -z "$listing" ] || { echo "$1"; return; }
	is_chosen "$1" && mkdir "$sums/$1.taken" 2>/dev/null || return 0
	if has_passed "$1"; then
		echo "== $1 has passed with these sources"
		tail -n 1 "$logs/$1.passed" >"$sums/$1.sum"
		return
	fi
	run_stage "$@"
	read -r _ passed failed _ <"$sums/$1.sum"
	if [ -n "$sources" ] && [ "$passed" != 0 ] && [ "$failed" = 0 ]; then
		echo "$sources" | cat - "$sums/$1.sum" >"$logs/$1.new" && mv "$logs/$1.new" "$logs/$1.passed"
	fi
}

# run_stage NAME COMMAND...: runs it in any case.
run_stage() {
	local name=$1 begin=$SECONDS status count passed failed skipped TIMEFORMAT='%0U + %0S'
	shift
	exec 9>"$sums/lock"
	echo "$name 0 1 0 0" >"$sums/$name.sum" # unless it ends
	flock 9
	echo "-- $name begins"
	flock -u 9
	{ time "$@" 9>&- >"$logs/$name" 2>&1 </dev/null; } 2>"$sums/$name.cpu"
	status=$?
	count=$(grep -aE '^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$' "$logs/$name" | tail -n 1)
	read -r passed _ failed _ skipped _ <<<"${count:-0 passed, 0 failed}"
	if [ "$failed" -eq 0 ] && { [ "$status" -ne 0 ] || [ -z "$count" ]; }; then
		echo "FAIL  ended with status $status and $([ -n "$count" ] && echo a || echo no) count"
		failed=1
	elif [ -n "$no_skips" ] && { [ "${skipped:-0}" != 0 ] || [ $((passed + failed)) = 0 ]; }; then
		echo "FAIL  no test of this stage may be skipped"
		failed=$((failed + 1))
	fi >>"$logs/$name"
	flock 9 # one stage prints at a time
	echo "== $name"
	cat "$logs/$name"
	echo "== $name: $((SECONDS - begin)) s, $(($(tail -n 1 "$sums/$name.cpu"))) s of CPU"
	exec 9>&-
	echo "$name $passed $failed ${skipped:-0} $((SECONDS - begin))" >"$sums/$name.sum"
}

# stages_end: prints the sum, and fails if a stage has failed.
stages_end() {
	# A log that is cut off keeps its end, so the failures are repeated there.
	echo "== failures"
	awk '$3 { print $1 }' "$sums"/*.sum |
		(cd "$logs" && xargs -r grep -aHE '^(FAIL|tests/[^ ]+:[0-9]+: |.*FAILS at seed)') | head -n 60
	echo "== sum"
	awk -v all=$SECONDS '
		{
			printf "%-22s %5d passed, %d failed, %d skipped  %4d s\n", $1, $2, $3, $4, $5
			passed += $2; failed += $3; skipped += $4
			if ($3) bad = bad " " $1
		}
		END {
			printf "%-22s %d s\n", "all", all
			if (bad) print "failed:" bad
			if (skipped) print "skipped: " skipped " (the stages above say why)"
			print passed " passed, " failed + 0 " failed"
			exit failed > 0
		}' "$sums"/*.sum
}
