# shellcheck shell=bash
# Runs the stages of tools/check and adds their numbers up.
#
# A stage is a command whose last count line reads "N passed, N failed" (it may add ", N skipped").
# A stage that ends badly without having counted a failure, or that counts nothing, is one failure.
# Each stage's output is kept in $logs/NAME. It is printed whole if the stage fails; otherwise only
# what it has skipped, and the compiler's warnings.

logs=           # the folder of the stages' output
sums=           # this run's results: a file "NAME PASSED FAILED SKIPPED SECONDS" for each stage
chosen=()       # the stages to run; all if empty
no_skips=       # if set, a skipped test is a failure
listing=        # if set, stage only prints its name
progress_s=20   # between two lines of progress, except on a terminal

# inputs_of NAME: may be redefined to print a hash. A stage that has passed with it does not run again.
inputs_of() { :; }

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
# has_passed NAME HASH
has_passed() { [ -n "$2" ] && [ "$(head -n 1 "$logs/$1.passed" 2>/dev/null)" = "$2" ]; }

# choice_of FUNCTION...: prints those of their stages that were named.
choice_of() { stages_of "$@" | grep -xFf <(printf '%s\n' "${chosen[@]}"); }
has_choice() { [ -n "$(choice_of "$@")" ]; }

# has_work FUNCTION...: one of their stages must run.
has_work() {
	local name
	for name in $(choice_of "$@"); do
		[ -e "$logs/$name.passed" ] && has_passed "$name" "$(inputs_of "$name")" || return 0
	done
	return 1
}

# stage NAME COMMAND...: runs it, unless it is not chosen, has passed, or another job has taken it.
stage() {
	local passed failed inputs
	[ -z "$listing" ] || { echo "$1"; return; }
	is_chosen "$1" && mkdir "$sums/$1.taken" 2>/dev/null || return 0
	inputs=$(inputs_of "$1")
	if has_passed "$1" "$inputs"; then
		tell echo "== $1 has passed with these inputs"
		tail -n 1 "$logs/$1.passed" >"$sums/$1.sum"
		return
	fi
	run_stage "$@"
	read -r _ passed failed _ <"$sums/$1.sum"
	if [ -n "$inputs" ] && [ "$passed" != 0 ] && [ "$failed" = 0 ]; then
		echo "$inputs" | cat - "$sums/$1.sum" >"$logs/$1.new" && mv "$logs/$1.new" "$logs/$1.passed"
	fi
}

# tell COMMAND...: runs it while no other job prints. On a terminal, that replaces the line of progress.
tell() {
	{
		flock 9
		[ ! -t 1 ] || printf '\r\033[K'
		"$@"
	} 9>"$sums/lock"
}

# show_result NAME FAILED TEXT
show_result() {
	if [ "$2" = 0 ]; then
		grep -aE '^SKIP|: warning: ' "$logs/$1"
	else
		echo "== $1"
		cat "$logs/$1"
	fi
	echo "== $1: $3"
}

# run_stage NAME COMMAND...: runs it in any case, and fails if it does.
run_stage() {
	local name=$1 begin=$SECONDS status count passed failed skipped cpu TIMEFORMAT='%0U + %0S'
	shift
	echo "$name 0 1 0 0" >"$sums/$name.sum" # unless it ends
	: >"$logs/$name"
	: >"$sums/$name.runs"
	tell echo "-- $name begins"
	{ time "$@" >"$logs/$name" 2>&1 </dev/null; } 2>"$sums/$name.cpu"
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
	rm "$sums/$name.runs"
	cpu=$(($(tail -n 1 "$sums/$name.cpu")))
	tell show_result "$name" "$failed" "$passed passed, $failed failed in $((SECONDS - begin)) s, $cpu s of CPU"
	echo "$name $passed $failed ${skipped:-0} $((SECONDS - begin))" >"$sums/$name.sum"
	[ "$failed" = 0 ]
}

# Prints the time, and each running stage with its last line.
progress() {
	local file name line
	printf '   %d:%02d' $((SECONDS / 60)) $((SECONDS % 60))
	for file in "$sums"/*.runs; do
		[ -e "$file" ] || continue
		name=$(basename "$file" .runs)
		# Tests of daemons print logs, which would look like faults here.
		line=$(grep -avE '^[0-9]{4}-' "$logs/$name" | tail -n 1 | tr -cs '[:graph:]' ' ' | cut -c 1-44)
		printf '  %s' "$name${line:+ [${line% }]}"
	done
}

# stages_watch PID: shows progress until that job has ended.
stages_watch() {
	local shown=$SECONDS columns
	while timeout 1 tail -s 0.05 --pid "$1" -f /dev/null; [ $? = 124 ]; do
		if [ -t 1 ]; then
			columns=$(stty size </dev/tty 2>/dev/null | cut -d ' ' -f 2)
			tell printf '%.*s' $((${columns:-0} > 1 ? columns - 1 : 79)) "$(progress)"
		elif [ $((SECONDS - shown)) -ge "$progress_s" ]; then
			tell echo "$(progress)"
			shown=$SECONDS
		fi
	done
	wait "$1"
	tell true
}

# stages_end: prints the sum, and fails if a stage has failed.
stages_end() {
	# A log that is cut off keeps its end, so the failures are repeated there.
	awk '$3 { print "== failures"; exit }' "$sums"/*.sum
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
