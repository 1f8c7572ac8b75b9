#!/bin/bash
# Files of a later version are refused with one line, and stay as they are. Each case is a copy of a
# golden file with a higher number. test_golden_newer.c has the formats inside encrypted files, and peers.
# Then this version is itself too new: for a swarm of 0.6, and for a worker of 0.6 under the last release.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3
golden=$LAB_TREE/tests/golden/7f8de1ea
work=$LAB_TMP/work

# later NAME FILE PERL: copies a golden file or folder to $work/NAME, and edits the file.
later() {
	rm -rf "$work" && mkdir "$work" && cp -r "$golden/$1" "$work" && chmod -R go= "$work" &&
		perl -0777 -i -pe "$3" "$(compgen -G "$work/$2")"
}
# A header's tag covers the number. With the old tag, another number counts as damage.
header() { echo "substr(\$_, 8, 1) = chr 99; substr(\$_, $1, 1) ^= chr 1"; }
# The lock has the pid of the last daemon.
files() { (cd "$work" && find . -type f ! -name "${1:-none}" -exec sha256sum {} + | sort); }

# refuses WHAT IGNORED COMMAND...: it names a newer version and the remedy, and changes no other file.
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

# ---- this version is too new ----

git -C "$LAB_TREE" cat-file -e "$RELEASE" 2>/dev/null ||
	{ unavailable "older swarms" "they need git's history ('git fetch --unshallow')"; lab_end; }
OLDER=6b0127b3
binary_of() { echo "${BUILD:-$LAB_TREE/build}/$1/build/swarmbox"; }
for commit in $OLDER "$RELEASE"; do
	[ -x "$(binary_of "$commit")" ] || check "$commit builds" "$LAB_TREE/tests/lab/previous" "$commit" || lab_end
done
older() { x "$1" "$(binary_of $OLDER)" "${@:2}"; }
last() { x "$1" "$(binary_of "$RELEASE")" "${@:2}"; }
# becomes I COMMAND: host I restarts with the binary of older, last or sb.
becomes() { sb_kill "$1" && "$2" "$1" manager --foreground=false; }
containers() { d 2 ps -q | x 2 xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'; }
new=$(version_new new)

check "a swarm of 0.6" older 1 init --advertise-addr "$(address 1)" || lab_end
worker_token=$(older 1 swarm join-token -q worker)
check "  with a worker" older 2 join --advertise-addr "$(address 2)" --token "$worker_token" "$(address 1)" || lab_end
check "  and a fenced volume" older 1 service create -q --name db --constraint node.role==worker \
	--mount source=data,target=/data --copy-every 5s --label swarmbox.copy.wait=60s \
	--label swarmbox.copy.fence=true lab/box sleep 1000 || lab_end
before=$(containers)
check "its upgrade fails the trial, and names the step" \
	has "failed: .*too old for 'upgrade': install the new version on all managers" older 1 upgrade --hold-level "$new"
check "  the manager keeps its version" eventually 20 is $OLDER version_running 1

check "a worker is upgraded too early" becomes 2 sb
check "  the leader shows the step" eventually 30 has "h2 *Disconnected .the swarm is too old" older 1 node ls
check "  and so does the worker" has "too old for its swarmbox" sb 2 health
check "  it goes back" becomes 2 older
check "  and is ready" eventually 30 has "h2 *Ready" older 1 node ls

check "a second manager joins" older 3 join --advertise-addr "$(address 3)" \
	--token "$(older 1 swarm join-token -q manager)" "$(address 1)"
check "  and votes" eventually 30 has "h3 *Ready .*Reachable" older 1 node ls
check "  it gets this version first" becomes 3 sb
check "  the old leader shows the step" eventually 30 has "h3 *Disconnected .the swarm is too old" older 1 node ls
check "  it goes back" becomes 3 older
check "  and is demoted" eventually 30 older 1 node demote h3
check "  and removed" eventually 30 older 1 node rm --force h3

check "the manager gets the last release" becomes 1 last
check "the trial fails while the level is held" eventually 30 \
	has "failed: the swarm has level 5, and this version needs level 6" last 1 upgrade --node h1 "$new"
check "  the hold ends" eventually 20 last 1 swarm update --hold-level=false
check "  and the level rises" eventually 30 has "Level: 6" last 1 info
check "the trial fails for the older worker" eventually 30 \
	has "failed: it would refuse node h2, whose swarmbox is too old" last 1 upgrade --node h1 "$new"
check "  the manager keeps its version" eventually 20 is "$RELEASE" version_running 1

check "the manager gets this version by hand" becomes 1 sb
check "  the worker logs the refusal" eventually 30 has "this swarmbox is too old: install the managers' version here" older 2 logs
check "  its fence is lifted" eventually 30 not x 2 test -e /run/swarmbox/fences
check "the worker gets this version" becomes 2 sb
check "  and is ready" eventually 30 has "h2 *Ready" sb 1 node ls
check "  with its fence" eventually 30 x 2 test -e /run/swarmbox/fences
check "its container has run all the time" is "$before" containers
lab_end
