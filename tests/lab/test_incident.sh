#!/bin/bash
# An incident on the web page, in Chromium, with a login for one project. The page comes from a follower.
# Keeps screenshots in $BUILD/screenshots.
. "$(dirname "$0")/lib.sh"
only_slow "an incident on the web page"
. "$LAB_TREE/tests/lab/web/chromium.sh"
lab_begin 2

project=$LAB_TREE/tests/lab/web/store.yml
check "init" sb 1 init --advertise-addr "$(address 1)" --web --web-addr 0.0.0.0:2378
check "a follower joins" join 2 --token "$(token 1 manager)" "$(address 1)"
check "a project" sb 1 compose -p store -f "$project" up --wait
check "another team's project" x 1 env PORT=8082 "$SWARMBOX" compose -p payroll -f "$project" up --wait
for part in ${PARTS:-release-1360 release-390 verbs-1360 verbs-390 texts-1360 texts-390 logs-1360 logs-390 revoke-1360 revoke-390 audit-1360}; do
	check "$part" browse incident.js "$part" "$project"
done
lab_end
