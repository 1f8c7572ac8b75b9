#!/bin/bash
# An incident on the web page, in Chromium, with a login for one project. The page comes from a follower.
# Keeps screenshots in $BUILD/screenshots.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/web/chromium.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 2

project=$LAB_TREE/tests/lab/web/store.yml
check "init" sb 1 init --advertise-addr "$(address 1)" --web --web-addr 0.0.0.0:2378
check "a follower joins" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a project" sb 1 compose -p store -f "$project" up --wait
check "another team's project" x 1 env PORT=8082 "$SWARMBOX" compose -p payroll -f "$project" up --wait
# shellcheck disable=SC2119 # offsite_enable needs no option
back_up() { restic_image 1 2 && folder_start && offsite_enable && eventually 120 offsite_is_idle; }
for part in ${PARTS:-$(echo {release,verbs,texts,logs,revoke}-{1360,390} audit-1360 refused-1360 warnings-390 stopped-390 backups-390)}; do
	[[ $part != backups-* ]] || check "a backup" back_up
	[[ $part != stopped-* ]] || check "one manager" sb 2 node demote h1
	check "$part" browse incident.js "$part" "$project"
	[[ $part != stopped-* ]] || check "two managers" eval 'sb 2 node promote h1 && eventually 30 has Reachable sb 1 node ls'
done
lab_end
