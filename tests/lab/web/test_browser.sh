#!/bin/bash
# The web page in Chromium, against three managers. PARTS chooses parts. Keeps screenshots in $BUILD/screenshots.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/web/chromium.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
. "$LAB_TREE/tests/lab/web/swarm.sh"

back_up() { restic_image 1 2 3 && folder_start && offsite_enable && eventually 120 offsite_is_idle; }
check "a global service" sb 1 service create -q --name agent --mode global lab/box
check "a job" sb 1 service create -d --name backup --schedule @yearly lab/box true
check "a one-off service" sb 1 service create -q --name migrate --restart-condition none lab/box true
# A part is in browser.js, unless it names its script.
for part in ${PARTS:-views $(echo reading/{busy,flood,hits,names,codes} states/{load,successor,rollback,revoked,graph,jobs,errors,https}) \
	backups keyboard acts shell attacks failures states/copies states/drain crowd large}; do
	script=browser
	[[ $part != */* ]] || script=${part%/*}
	[ "$part" != backups ] || check "a backup" back_up
	check "$part" browse "$script.js" "${part#*/}" "$LAB_TMP/hook" && sed 's/^/      /' "$LAB_TMP/out"
	[ "$part" = failures ] || continue
	check "  the hook heard of the end" eventually 30 grep -q 'resolved: node h1' "$LAB_TMP/hook"
	check "  and of the lost quorum" grep -q 'critical: only 1 of 3' "$LAB_TMP/hook"
done
lab_end
