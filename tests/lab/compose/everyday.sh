# shellcheck shell=bash
# Runs the projects of everyday/, and compares what their clients get with what they got under Docker's
# Compose. The test sets COMPOSE and PROJECTS, and has a function visit_PROJECT for each. Sourced after lab_begin.
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
export VERSION=v1
# shellcheck disable=SC2034 # the tests read it
IP=$("$LAB" ip 1)
cp -r "$LAB_TREE/tests/lab/compose/everyday" "$LAB_TMP/everyday"

theirs() { x 1 "$COMPOSE" -p "$1" -f "$LAB_TMP/everyday/$1.yaml" "${@:2}"; }
ours() { sb 1 compose -p "$1" -f "$LAB_TMP/everyday/$1.yaml" "${@:2}"; }
get() { x 0 curl -fsS -m 3 "$@"; }
# hosts_of_project NAME: prints the hosts that run the project's tasks, each once.
hosts_of_project() { sb 1 stack ps --format '{{.CurrentState}} {{.Node}}' "$1" | awk '$1 == "Running" { print $NF }' | sort -u | xargs; }

# make_image PROGRAM...: gives host 1 the image lab/apps, with these and busybox.
make_image() {
	pack_programs "$@" && mkdir -p "$LAB_TMP"/root/{var/lib/nginx,www/cgi-bin} &&
		cp -L /lib/*-linux-gnu/lib{dl.so.2,pthread.so.0,resolv.so.2} "$LAB_TMP"/root/lib/*-linux-gnu &&
		tar -C "$LAB_TMP/root" -c . | image_import 1 -c 'STOPSIGNAL SIGKILL' - lab/apps
}

record() { "visit_$1" >"$LAB_TMP/$1.got" && [ -s "$LAB_TMP/$1.got" ]; }
is_as_recorded() { eventually 15 is "$(sed "s/^v1$/$VERSION/" "$LAB_TMP/$1.got")" "visit_$1"; }
# each CMD ARG...: runs `CMD PROJECT ARG...` for all projects in parallel.
each() {
	local example jobs=() job status=0
	for example in "${PROJECTS[@]}"; do
		"$1" "$example" "${@:2}" >"$LAB_TMP/$example.said" 2>&1 || { cat "$LAB_TMP/$example.said"; false; } &
		jobs+=($!)
	done
	for job in "${jobs[@]}"; do wait "$job" || status=1; done
	return "$status"
}
compare_all() { for example in "${PROJECTS[@]}"; do check "  $example is as under Compose" is_as_recorded "$example"; done; }
