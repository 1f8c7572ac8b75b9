#!/bin/bash
# A swarm returns from the destination that the last release has written (tests/golden/record_offsite),
# although its certificates have expired. Then those backups continue; so do those of an upgraded swarm.
# WRITTEN_BY: the commit of an older release, whose destination is used instead, and no upgrade.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 1
written_by=${WRITTEN_BY:-$RELEASE}
golden=$LAB_TREE/tests/golden/$written_by/offsite

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 stack ps --no-trunc notes; } 2>&1 | sed 's/^/      /'
	lab_end
}
in_task() { sb 1 service exec "notes_$1" sh -c "$2"; }
has_data() {
	eventually 30 is "$1-named $1-folder $1-anonymous" in_task app 'cat /named/text /folder/text /anonymous/text | xargs'
}
fill_bucket() {
	rm -rf "$LAB_TMP/offsite/s3/bucket" && mkdir -p "$LAB_TMP/offsite/s3" && cp -r "$golden" "$LAB_TMP/offsite/s3/bucket"
}
recover() {
	x 1 timeout $((120 + PATIENCE_S)) "$SWARMBOX" offsite recover --credentials "$CREDENTIALS" \
		--key-file "$LAB_TMP/key" --advertise-addr "$(address 1)" "$@" "$DESTINATION"
}
saves() {
	must "  the database has new rows" eventually 30 in_task db 'echo rows >/db/rows'
	[ "$written_by" = 04788534 ] || [ "$written_by" = 5f01a2f4 ] ||
		must "  and the log new lines" eventually 30 in_task log 'echo lines >/log/lines'
	must "  a backup succeeds" offsite run --read-all
	must "  without a warning" eventually 30 sb 1 health
}

# has_rows RUN: the database has the data of that backup run. From 0.6 on, its volume is restored
# instead of its dump.
has_rows() {
	case $written_by in
	04788534) is rows in_task db 'cat /db/loaded' ;;
	5f01a2f4) is "$1-rows" in_task db 'cat /db/loaded' ;;
	*) is "$1-rows" in_task db 'test ! -e /db/loaded && cat /db/rows' &&
		is "$1-lines" in_task log 'test ! -e /log/lines && cat /log/loaded' ;;
	esac
}

# Recovers an old release's backups. Each release has saved more than the one before.
returns() {
	install -m 600 "$golden.key" "$LAB_TMP/key"
	must "restic's image" restic_image_for_upgrade 1
	must "the backups of $written_by" fill_bucket
	must "  the swarm returns" recover --yes
	must "  with its volumes and its folder" has_data second
	check "  a file's owner and mode" is '1:2 640' in_task app 'stat -c "%u:%g %a" /named/text'
	check "  the secret" is sesame in_task app 'cat /run/secrets/word'
	check "  the database" has_rows second
	check "  the image" is tiny in_task app 'cat /file'
	check "  and the history" has '^1 .*succeeded' sb 1 stack history notes
	[ "$written_by" != 04788534 ] || return 0
	check "  also a project's own folder" eventually 30 is $'page\nsecond-photo' \
		sb 1 service exec blog_app cat /pages/home /uploads/photo
	check "  its compose file" offsite get --stack blog "$LAB_TMP/got"
	check "    as it was" grep -F ./pages:/pages:ro "$LAB_TMP/got/compose.yaml"
	check "  and the audit log" has 'root@h1 +stack deploy +blog' sb 1 audit
	[ "$written_by" != 5f01a2f4 ] || return 0
	check "  also a file that a task has changed" is second-settings sb 1 service exec blog_app cat /settings
	check "  and status names the empty volume" has notes_empty sb 1 offsite status
	[ "$written_by" != 6b0127b3 ] || return 0
	check "  also what only a tool has written" is second-key eval 'sb 1 volume export -q notes_keys | tar -xO'
}

must "a bucket" s3_start 0
returns

first=$(sb 1 offsite ls --format '{{.Time}}' notes_named | sort | head -n 1)
# Before 0.6, a database's backup had only its dump.
case $written_by in 04788534 | 5f01a2f4) consent=(--yes) ;; *) consent=() ;; esac
must "the project returns as of the first run" offsite restore --stack notes --at "$first" "${consent[@]}"
must "  with that data" has_data first
check "  and that database" has_rows first
must "the project is removed" sb 1 stack rm --detach=false notes
must "  and its services return from that release's state" offsite restore --stack notes --at "$first" --yes
must "  with that data" has_data first
check "  the secret" is sesame in_task app 'cat /run/secrets/word'
check "  and that database" has_rows first
saves
[ "$written_by" = "$RELEASE" ] || lab_end

OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || must "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE"
must "a blank host, and the first bucket" eval 'host_clean 1 && restic_image_for_upgrade 1 && fill_bucket'
SWARMBOX=$OLD must "the release runs that swarm" recover --yes
SWARMBOX=$OLD saves
must "an upgrade that holds the level" sb 1 upgrade --hold-level "$SWARMBOX"
saves
must "the way back" sb 1 upgrade "$OLD"
SWARMBOX=$OLD saves
must "an upgrade for good" sb 1 upgrade "$SWARMBOX"
must "  without the hold" sb 1 swarm update --hold-level=false
must "  raises the level" eventually 20 has "Level: $NEW_LEVEL" sb 1 info
saves
must "the data is lost" in_task app 'rm /named/text /folder/text /anonymous/text'
must "  and returns from the last run" offsite restore --stack notes --from dump
must "  whole" has_data second
check "  with the last dump" is rows in_task db 'cat /db/loaded'
lab_end
