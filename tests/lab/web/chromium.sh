# shellcheck shell=bash
# Sourced before lab_begin: gets what drives Chromium, or ends the test.
out=$(readlink -f "${BUILD:-$LAB_TREE/build}")
command -v chromium >/dev/null || { unavailable "the web page in a browser" "needs chromium"; lab_end; }
playwright=$("$LAB_TREE/tools/pinned" playwright-core 2>&1) ||
	{ unavailable "the web page in a browser" "$playwright"; lab_end; }
export NODE_PATH=${playwright%/*}

# browse SCRIPT PART [ARGUMENT]: runs a browser script of this folder in the lab's network, outside
# the hosts.
browse() { x 0 node "$LAB_TREE/tests/lab/web/$1" "$LAB" "$SWARMBOX" "$out/screenshots" "${@:2}"; }
