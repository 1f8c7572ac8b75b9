# shellcheck shell=bash
# Reads the output of tools/quickstart, which the test runs with its function `quick`.

# The ten lines of pages: each names the task that gave it, and each task of three is there.
pages() {
	local lines
	lines=$(grep -E '^ +[0-9]+  demo_web\.[123] +Hello from [0-9a-f]{12}$' "$LAB_TMP/up")
	echo "$(wc -l <<<"$lines") $(awk '{ print $2 }' <<<"$lines" | sort -u | tr '\n' ' ')"
}
# up TEXT: quickstart does all of it, and says TEXT on the way.
up() {
	quick >"$LAB_TMP/up" 2>&1 && grep -qE "$1" "$LAB_TMP/up" && return
	cat "$LAB_TMP/up"
	return 1
}
