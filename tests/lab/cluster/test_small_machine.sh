#!/bin/bash
# A lone manager on a whole Debian 13 machine with 256 MB and no swap: a project, a release, a reboot, and
# containers that exhaust their limit, or the host's memory. It prints the figures of docs/reference/install.md.
#
# Then the machine loses its power during releases and copies. Each time, it must come back with one whole
# release, and with each row that the application has acknowledged.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$LAB_TREE/tests/lab/machines.sh"
# shellcheck source=tests/lab/kiosk.sh
. "$LAB_TREE/tests/lab/kiosk.sh"
export VMS_MB=256
OWN=/var/lib/swarmbox-projects/kiosk
VOLUME=/var/lib/docker/volumes/kiosk_rows/_data
TAGS=/var/lib/docker/image/overlay2/repositories.json

# Copies a release to the machine. As after `git pull`, nothing syncs the files.
check_out() { kiosk_release "$1" && tar -C "$LAB_TMP" -cf - kiosk | on 1 tar -C /srv --no-same-owner -xf -; }
up_there() { vms x 1 "cd /srv/kiosk && timeout 600 swarmbox compose up -d $*"; }
release() { check_out "$1" && up_there --wait && soon is "$1" kiosk_runs; }

# ---- memory ----

memory() { echo "kB    $1: $(on 1 grep -E '^(MemTotal|MemAvailable|SwapTotal):' /proc/meminfo | xargs)"; }
# Prints the ids of the processes that must survive a lack of memory.
processes() { on 1 pidof swarmbox dockerd containerd httpd | xargs -n 1 | sort | xargs; }

# hog NAME SETTINGS: deploys a project whose only service has these Compose settings, which make it
# use up memory.
hog() {
	cat >"$LAB_TMP/hog.yaml" <<-END
		services:
		  hog: {image: "$SHOP_REGISTRY/kiosk:2", $2}
	END
	laptop compose -p "$1" -f "$LAB_TMP/hog.yaml" up -d
}

exhaust() {
	needed "$1: a program takes all memory" hog "$@"
	check "$1: health names it" soon has "killed a process of service $1_hog for lack of memory" laptop health
	check "$1: the daemon, its helpers, the engine and the kiosk have survived" soon is "$PROCESSES" processes
	check "$1: the kiosk stores a row" kiosk_write
	check "$1: the program is removed" laptop compose -p "$1" down
	check "$1: all is well again" soon has '^All is well' laptop health
}

# ---- power ----

# seen CONDITION: returns as soon as the condition holds on the machine. The loop starts no process,
# which would be slow there.
seen() { on 1 bash -c "exec 3<> <(:); until $1; do read -t 0.03 -u 3; done 2>/dev/null; true"; }
said() { eventually 300 grep -q "$1" "$LAB_TMP/said"; }
answers() { soon has "^$2$" kiosk_ask "$1" release; }

write_until_off() { until [ -e "$LAB_TMP/is_off" ]; do kiosk_write || true; sleep 3; done; }

# cut_when MOMENT... -- CMD...: runs CMD while $CLIENT runs, and cuts the power when the command
# MOMENT returns.
cut_when() {
	local moment=() client status
	while [ "$1" != -- ]; do moment+=("$1") && shift; done
	rm -f "$LAB_TMP"/{is_off,said}
	"${CLIENT:-write_until_off}" >/dev/null &
	client=$!
	"${@:2}" >"$LAB_TMP/said" 2>&1 &
	"${moment[@]}"
	status=$?
	vms crash 1
	touch "$LAB_TMP/is_off"
	cat "$LAB_TMP/said"
	vms boot 1 && wait "$client" && return "$status"
}

is_settled() { not has deploying on 1 swarmbox stack history kiosk; }
runs_one_of() { has "^($1)$" kiosk_runs && is_settled && has "^($1)$" kiosk_runs; }

# survives WHEN RELEASES MOMENT... -- CMD...: after a power cut during CMD, one of RELEASES (such as
# '2|3') runs, and no row is lost.
survives() {
	needed "$1: the power fails, and returns" cut_when "${@:3}"
	needed "$1: one whole release runs, $2" soon runs_one_of "$2"
	check "$1: with each acknowledged row" kiosk_has_rows
	check "$1: it stores a further row" kiosk_write
}

# Exports the volume, and adds two large files to the archive.
make_archive() {
	laptop volume export kiosk_rows "$LAB_TMP/rows.tar" && yes new | head -c 4000000 | tee "$LAB_TMP/first" >"$LAB_TMP/last" &&
		tar -C "$LAB_TMP" -rf "$LAB_TMP/rows.tar" first last
}
imported_bytes() { kiosk_ask 8080 /volume/first | wc -c && kiosk_ask 8080 /volume/last | wc -c; }
is_old_or_new() { [[ $(imported_bytes | xargs) =~ ^(0 0|4000000 4000000)$ ]]; }

# ---- the test ----

kiosk_begin "a lone edge host"
check "it has no swap" has '^SwapTotal: +0 ' on 1 cat /proc/meminfo
memory "without containers"
needed "a project" release 1
check "it stores a row" kiosk_write
needed "a release" release 2
needed "a reboot" vms reboot 1
needed "the release runs again" soon is 2 kiosk_runs
check "all is well" soon has '^All is well' laptop health
memory "with two containers"

PROCESSES=$(processes)
exhaust limited "command: sh -c 'yes | sort', mem_limit: 16m"
# A program that grows slowly would make the emulated machine thrash for minutes. The pause lets `up` end first.
exhaust unlimited "command: sh -c 'sleep 30; exec dd if=/dev/zero of=/dev/null bs=150M'"
check "the kiosk has its rows" kiosk_has_rows

# With more memory, the emulation is faster. But it stays so slow that the kernel's own writeback would hide a
# missing fsync.
export VMS_MB=768 VMS_ARGS=sysctl.vm.dirty_writeback_centisecs=0
needed "the kernel writes nothing back by itself" on 1 sysctl vm.dirty_writeback_centisecs=0
survives "in the first copy of its folders" 2 \
	seen "[ -e $OWN/project/site.swarmbox-new ] || [ -e $OWN/project/site/rows ]" -- up_there --folders=swarm
needed "the same command finishes that copy" up_there --folders=swarm
check "  with each row" soon kiosk_has_rows

needed "release 3 is on a laptop" kiosk_release 3
survives "after its pull" 2 seen "[[ \$(<$TAGS) == *kiosk:3* ]]" -- laptop compose up -d --yes
survives "between its two services" 3 answers 8081 3 -- laptop compose up -d

# CLIENT=true turns off the writing client, because the import would replace the rows that it wrote
# after the export.
needed "an export" make_archive
CLIENT=true survives "in an import" 3 seen "[ -e $VOLUME.new/first ] || [ -e $VOLUME/first ]" -- \
	laptop volume import kiosk_rows "$LAB_TMP/rows.tar"
check "the volume has the old or the new content" is_old_or_new

needed "release 4 is on the laptop" kiosk_release 4
survives "among its files" '3|4' seen "[ \$(<$OWN/project/site/first) = 4 ]" -- laptop compose up -d
check "all is well at the end" soon has '^All is well' laptop health
finish
