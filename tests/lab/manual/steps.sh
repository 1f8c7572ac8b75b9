# shellcheck shell=bash disable=SC2016
# Takes the steps of a page of the manual (pages.py). Sourced after lib.sh, in the folder LAB_TMP. The
# test defines `filled STEP`, which prints a step without its first line, and with the lab's values.

# run_on I SCRIPT: runs the script on host I, with the working folder and the variables that its
# earlier commands have left.
run_on() {
	local home=/root
	[ "$1" != 0 ] || home=$LAB_TMP/laptop
	x "$1" env -i HOME="$home" PATH="$home/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" \
		bash -e -o pipefail -c 'cd; [ ! -e .shell ] || . ./.shell; eval "$0"
			{ export -p; echo "cd $PWD"; } >~/.shell' "$2"
}

# Hides what differs from run to run: ids, keys, times, sizes, numbers of revisions and slots,
# the choice among the managers, and widths.
masked() {
	sed -E '
		s/\b(SWM(TKN|KEY)-1-)[^ ]*/\1/; s/\b([a-f0-9]{32}|[a-z0-9]{25}|[a-z0-9]{12})\b/ID/g
		s/ [0-9]+\.[0-9]+\.[0-9]+([+-][^ ]*)?$/ VERSION/; s/[0-9]{4}-[0-9-]{5}[T ][0-9:]+Z?/DATE/g
		s/([0-9]+|[Aa]bout an?|[Ll]ess than a) (second|minute|hour)s?/TIME/g; s/\b[0-9.]+ ?[kMG]?B\b/SIZE/g
		s/(revision|restores) [0-9]+/\1 N/g; s/^[0-9]+ +TIME/N TIME/; s/\b(shop_web)\.[0-9]/\1.N/
		s/\bh[1-3]\b/hN/g; s/Leader|Reachable/MANAGER/; s/\s+/ /g; s/ $//' "$@"
}

# is_shown PRINTED SHOWN: checks that the command has printed each line that the page shows. A line
# that ends with "..." matches as a prefix.
is_shown() {
	awk 'FILENAME == ARGV[1] { all = all "\n" $0; next }
		!index(all "\n", "\n" (sub(/ \.\.\.$/, "") ? $0 : $0 "\n")) { print; missing = 1 }
		END { exit missing }' <(masked "$1") <(masked "$2")
}

# run STEP: runs the step's command. Returns 1 if the output differs, and 2 if the command fails.
run() {
	local host command wanted status init=''
	host=$(sed -n '1{s/^h//; s/laptop/0/; p}' "$1") command=$(filled "$1")
	wanted=$(sed -n 's/.*# exits with //p' "$1")
	if [ "$command" = reboot ]; then
		command='touch /run/before-reboot; systemd-run --on-active=0.1 --timer-property=AccuracySec=0.1 reboot'
		init=$("$LAB" pid "$host")
	fi
	run_on "$host" "$command" >printed 2>&1
	status=$?
	# Wait for the shutdown to finish. At its end systemd stops all processes, and an nsenter
	# would then stop itself too, and never continue.
	[ -z "$init" ] || eventually 90 not test -e "/proc/$init/ns/mnt" || return 2
	cat printed
	[ "$status" = "${wanted:-0}" ] || { echo "status $status"; return 2; }
	join_token=$(grep -om1 'SWMTKN-1-[^ ]*' printed || echo "${join_token:-}")
	echo "--- missing:"
	is_shown printed "${1%.run}.shown"
}

# change STEP: edits a file on host 1.
change() {
	run_on 1 "cat $(head -n 1 "$1")" | python3 "$LAB_TREE/tests/lab/manual/pages.py" "$1" >changed &&
		run_on 1 "cat >$(head -n 1 "$1")" <changed
}

# take STEP: performs a step. Fails if the rest of the page cannot work; a wrong output fails only
# the step's check.
take() {
	local name
	case $1 in
	*.lab) check "  $(cat "$1")" eval "$(cat "$1")" ;;
	*.file) filled "$1" | run_on 1 "cat >$(head -n 1 "$1")" ;;
	*.change) check "  $(head -n 1 "$1") changes" change "$1" ;;
	*.run)
		name=$(sed -n 2p "$1")
		case $1/$name in
		# The commands of restore.md wait for the database themselves, so they need no
		# retries.
		restore.md/*) check "  $name" run "$1" ;;
		# These commands only read, and the nodes may need a moment after the last command.
		# So retry them.
		*.run/curl* | *" ls" | *" ps" | *" history" | *" health"* | *'"select '*) check "  $name" eventually 30 run "$1" ;;
		*) check "  $name" run "$1" ;;
		esac
		{ echo "\$ $name" && cat printed; } >>"${PRINTED:-/dev/null}"
		! grep -q '^status [0-9]*$' out ;;
	esac
}

take_page() {
	local step folder=${1##*/}
	check "$1" python3 "$LAB_TREE/tests/lab/manual/pages.py" "$LAB_TREE/$1" "$folder" || return
	for step in "$folder"/*.{run,file,change,lab}; do [ ! -e "$step" ] || echo "$step"; done | sort >steps
	while read -r -u 4 step; do take "$step" || return; done 4<steps
}
