# shellcheck shell=bash
# Sourced before lab_begin: gets what drives Chromium, or ends the test.
out=$(readlink -f "${BUILD:-$LAB_TREE/build}")
export NODE_PATH=$out/npm/node_modules
command -v chromium >/dev/null && { [ -d "$NODE_PATH/axe-core" ] ||
	npm install --silent --ignore-scripts --prefix "$out/npm" playwright-core@1.48.2 axe-core@4.10.2; } ||
	{ unavailable "the web page in a browser" "needs chromium and npm"; lab_end; }

# browse SCRIPT PART [ARGUMENT]: runs a script of this folder on the wire.
browse() { x 0 node "$LAB_TREE/tests/lab/web/$1" "$LAB" "$SWARMBOX" "$out/screenshots" "${@:2}"; }
