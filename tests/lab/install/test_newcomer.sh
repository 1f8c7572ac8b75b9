#!/bin/bash
# On a bare Debian 13 and 12 with GCC 16, `make quickstart` installs its packages and compiles. `make check` runs beside
# its swarm.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/install/quickstart.sh"
export LAB_INIT=systemd
lab_begin 0

. "$LAB_TREE/tests/lab/install/fresh_clone.sh"
quick() { as_root make quickstart; }
cli() { PATH=${CLI%/*}:$PATH api 1 "$@"; }
# Prints the distinct answers to twenty requests, with their counts. "3 Version 1" means that three
# tasks serve that page.
answers() {
	x 1 sh -c 'for n in $(seq 20); do curl -sS -m 10 http://localhost:8080/; done' |
		sort -u | cut -d , -f 1 | uniq -c | xargs
}

# make_check USER: its output goes to the file `check`, and its last lines are shown.
make_check() {
	as_root setpriv --reuid "$1" --clear-groups make check >"$LAB_TMP/check" 2>&1
	local status=$?
	tail -n 60 "$LAB_TMP/check"
	return "$status"
}

# newcomer NAME RELEASE PACKAGE...: on a bare Debian, runs the README's first command, uses a
# service, and runs the second command.
newcomer() {
	check "$1: a bare system" bare "${@:2}" || return
	check "$1: without a compiler or an engine" is none as_root sh -c 'command -v gcc || command -v dockerd || echo none'
	check "$1: without root, make check stops with the command that installs its packages" \
		has '^packages: nothing can be tested.* apt-get install .* patch ' make_check nobody
	check "$1: make quickstart asks for a compiler" fails "needs GCC 16" as_root tools/quickstart
	check "$1: GCC 16" bring_compiler || return
	check "$1: make quickstart" up "packages +installed.* ${*: -1}" || return
	check "$1: three containers serve version 1, then 2, then 1" is "$ALL_PAGES" pages
	check "$1: its docker lists the service" has "swarmbox-demo_web .* 3/3" \
		as_root DOCKER_HOST=unix:///run/swarmbox/docker.sock docker service ls
	check "$1: CLI 29 scales it" cli service scale swarmbox-demo_web=4
	check "$1: to four tasks" eventually 60 is "4 Version 1" answers
	check "$1: updates it" cli service update --args \
		"busybox sh -c 'echo Welcome, \$HOSTNAME >index.html && exec busybox httpd -f'" swarmbox-demo_web
	check "$1: to another page" eventually 60 is "4 Welcome" answers
	check "$1: and rolls it back" cli service rollback swarmbox-demo_web
	check "$1: to the first" eventually 60 is "4 Version 1" answers
	check "$1: make check" make_check root && tail -n 12 "$LAB_TMP/check"
	check "$1: with real engines" grep -qE '^lab-plain-promises +[1-9][0-9]* passed, 0 failed, 0 skipped' "$LAB_TMP/check"
	check "$1: the demo still answers" is "4 Version 1" answers
	check "$1: make quickstart-down" has "engine +stopped" as_root make quickstart-down
	check "$1: leaves no process" eventually 60 is none x 1 sh -c 'pidof swarmbox dockerd || echo none'
}

CLI=$("$LAB_TREE/tools/pinned" docker 2>&1) || { unavailable "CLI 29" "$CLI"; lab_end; }
GCC=$("$LAB_TREE/tools/toolchain") || { unavailable "GCC 16" "tools/toolchain has failed"; lab_end; }
check "docker's CLI has version 29" has '^Docker version 29\.' "$CLI" --version || lab_end
newcomer "Debian 13" trixie docker.io docker-cli
newcomer "Debian 12" bookworm docker.io
lab_end
