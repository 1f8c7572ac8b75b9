#!/bin/bash
# The web page in Chromium, against a mock of the managers: states that a real swarm reaches slowly, or
# never on demand. PARTS chooses parts of page.js. Keeps screenshots in $BUILD/screenshots.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/web/chromium.sh"
lab_begin 0

for part in ${PARTS:-layout outdated outage lost times filter dialogs outcomes shell traffic}; do
	check "$part" node "$LAB_TREE/tests/lab/web/page.js" "" "" "$out/screenshots" "$part"
done
lab_end
