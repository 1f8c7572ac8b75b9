#!/bin/bash
# Files of a later version are refused with one line, and stay as they are. Each case is a copy of a
# golden file with a higher number. test_golden_newer.c has the formats inside encrypted files, and peers.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1
golden=$LAB_TREE/tests/golden/7f8de1ea
work=$LAB_TMP/work

# later NAME FILE PERL: copies a golden file or folder to $work/NAME, and edits the file.
later() {
	rm -rf "$work" && mkdir "$work" && cp -r "$golden/$1" "$work" && chmod -R go= "$work" &&
		perl -0777 -i -pe "$3" "$(compgen -G "$work/$2")"
}
# header OFFSET: prints Perl code that gives a file the format number 99, and changes the header's
# authentication tag at OFFSET. With the old tag, the new number would count as damage.
header() { echo "substr(\$_, 8, 1) = chr 99; substr(\$_, $1, 1) ^= chr 1"; }
# Prints the files' checksums, except for the name in $1, such as the lock, which contains the last
# daemon's pid.
files() { (cd "$work" && find . -type f ! -name "${1:-none}" -exec sha256sum {} + | sort); }

# refuses WHAT IGNORED COMMAND...: checks that the command reports a newer version and the remedy,
# and changes no file but IGNORED.
refuses() {
	local before
	before=$(files "$2")
	check "$1 is refused" fails '(newer|another) version of swarmbox.* use that version' \
		x 1 timeout $((10 + PATIENCE_S)) "$SWARMBOX" "${@:3}"
	check "  and nothing changes" is "$before" files "$2"
}

# The node knows another manager, from which it would repair a damaged log.
refuses_folder() {
	sed -i "s/192.0.2.11:2377/$(address 1)/; s/\[\]/[\"$(address 9)\"]/" "$work/manager/node.json"
	refuses "$1" "$2" manager --foreground=false --data-dir "$work/manager"
	refuses "  its backup" "$2" backup --data-dir "$work/manager" "$work/backup"
}

later manager manager/swarmbox.json 's/1/99/'
refuses_folder "a newer data folder" none
refuses "  a new swarm in it" none init --force-new-cluster --data-dir "$work/manager"
refuses "  a restore into it" none restore --data-dir "$work/manager" \
	--key-file "$golden/manager.backup.key" "$golden/manager.backup"
later manager manager/swarmbox.json 's/1/99,"More":true/'
refuses_folder "one whose marker has more members" none
later manager 'manager/raft/snapshot-*' "$(header 64)"
refuses_folder "a newer snapshot" lock
later manager 'manager/raft/wal-*' "$(header 88)"
refuses_folder "a newer log" lock
later manager manager/identity 'substr($_, 7, 1) = 2; substr($_, -1) ^= chr 1'
refuses_folder "a newer identity" lock

later manager.backup manager.backup "$(header 64)"
key=--key-file=$golden/manager.backup.key
refuses "a newer backup" none restore "$key" --data-dir "$work/restored" "$work/manager.backup"
refuses "  its check" none backup --check "$key" "$work/manager.backup"

later machine machine/machines/edge/config.json 's/"ConfigVersion": 3/"ConfigVersion": 4/'
for command in inspect provision; do
	refuses "machine $command of a newer machine" none machine -s "$work/machine" $command edge
done
before=$(files)
check "machine rm is refused" has 'use that version' sb 1 machine -s "$work/machine" rm -y edge
check "  and nothing changes" is "$before" files
later machine.export machine.export 's/machine 1/machine 2/'
before=$(files)
check "a newer export is refused" fails 'newer version of swarmbox.*; use that version' \
	sh -c '"$0" machine -s "$1/store" import "$1/machine.export" <"$2"' "$SWARMBOX" "$work" \
	"$golden/machine.export.key"
check "  and nothing changes" is "$before" files
lab_end
