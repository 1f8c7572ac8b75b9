# shellcheck shell=bash
# Reads the output of tools/quickstart, which the test runs with its function `quick`.

# Prints each step of the demo, with the version of its pages and the number of containers that
# served them.
pages() {
	awk '$1 ~ /^(deploy|release|rollback)$/ { step = $1 }
		/ says: Version / { print step, $4, $6 }' "$LAB_TMP/up" | sort -u | cut -d , -f 1 | uniq -c | xargs
}
# shellcheck disable=SC2034 # the tests use it
ALL_PAGES="3 deploy 1 3 release 2 3 rollback 1"
# The three commands that the demo offers at its end.
offered() { sed -n '/^  Try these:/,+2s/^.\{19\}//p' "$LAB_TMP/up"; }
# up TEXT: checks that quickstart succeeds and prints TEXT.
up() {
	quick >"$LAB_TMP/up" 2>&1 && grep -qE "$1" "$LAB_TMP/up" && return
	cat "$LAB_TMP/up"
	return 1
}
