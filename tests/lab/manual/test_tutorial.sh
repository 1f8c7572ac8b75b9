#!/bin/bash
# The commands of docs/tutorial.md, read from the page, on a client beside three hosts with systemd.
# Each must succeed, and print the lines that the page shows.
. "$(dirname "$0")/../lib.sh"
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 3
cd "$LAB_TMP" || exit 1

# The page's blocks become files. "$ COMMAND" becomes steps/N, and its output steps/N.shown. A block
# that begins with "# NAME" is the file NAME. Any other block is an error, as nothing would test it.
split_page() {
	mkdir steps && awk '
		!/^    / { to = ""; next }
		{ $0 = substr($0, 5) }
		continues { print >step; continues = /\\$/; next }
		/^\$ / {
			step = sprintf("steps/%02d", ++steps); to = step ".shown"
			print substr($0, 3) >step; printf "" >to; continues = /\\$/; next
		}
		!to && /^# / { to = $2 }
		!to { print "neither a command nor a file: " $0; exit 1 }
		$0 != "..." { print >to }
	' "$LAB_TREE/docs/tutorial.md"
}

# Hides what differs from run to run: ids, the engine's version, a task's slot and address, and widths.
masked() {
	sed -E 's/\b([a-z0-9]{25}|[a-z0-9]{12})\b/ID/g; s/ [0-9]+\.[0-9]+\.[0-9]+([+-][^ ]*)?$/ VERSION/
		s/\bweb[0-9]\b/webN/; s/\b10(\.[0-9]+){3}\b/IP/; s/\s+/ /g; s/ $//' "$@"
}

# run STEP: runs the step's command in a shell that has the variables of the earlier steps.
run() {
	# shellcheck disable=SC2016 # the client's shell expands them
	x 0 env -i HOME="$PWD" SHELL=/bin/bash PATH="$PWD/bin:$PATH" bash -e -o pipefail -c \
		'. ./variables; . "$0"; export -p >variables' "$1" >printed 2>&1
	local status=$?
	cat printed
	[ "$status" = 0 ] || return 1
	echo "--- missing:"
	not grep -vxF -f <(masked printed) <(masked "$1.shown")
}

mkdir bin .ssh && touch variables
cp "$SWARMBOX" bin/swarmbox
cp "$(dirname "$("$LAB" dir 1)")/key" .ssh/id_ed25519
for i in 1 2 3; do check "host $i has the image, as the lab has no registry" d $i tag lab/box busybox; done
check "the page has commands" eval 'split_page && test -s steps/20'
for step in steps/??; do
	name=$(head -n 1 "$step")
	case $name in
	# These commands only read, and other nodes may need a moment after the last command. So
	# retry them.
	curl* | *" node ls" | *" health" | *" nslookup "*) check "$name" eventually 5 run "$step" ;;
	*) check "$name" run "$step" ;;
	esac || break
done
lab_end
