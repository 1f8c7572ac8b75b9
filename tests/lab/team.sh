# shellcheck shell=bash
# What the tests of a team share: people's browsers and programs at the page's port of host 1.
site=https://$("$LAB" ip 1):2378

ask() { x 0 curl -sS -m $((30 + PATIENCE_S)) --cacert "$LAB_TMP/swarm.pem" "$site$1" "${@:2}"; }
status() { "$@" -o /dev/null -w '%{http_code}'; }
# browser NAME PATH [ARG...]: sends a request with the cookies and the key of that person's browser.
browser() {
	ask "$2" -b "$LAB_TMP/$1" -c "$LAB_TMP/$1" -H "Origin: $site" \
		-H "X-Key: $(printf %32s "$1" | tr ' ' 0)" "${@:3}"
}
# log_in NAME LINK: logs that person in with a login link, and prints the HTTP status.
log_in() {
	browser "$1" /session -X POST -o /dev/null && status browser "$1" /login -X POST -H "X-Link: ${2#*=}"
}
# program TOKEN PATH [ARG...]: sends a request with this bearer token.
program() { ask "${@:2}" -H "Authorization: Bearer $1"; }
# entries HOST [OPTION...]: prints the audit log, as lines of VIA|AUTHOR|CLAIMED|ACTION|OBJECT.
entries() { sb "$1" audit --format '{{.Via}}|{{.Author}}|{{.Claimed}}|{{.Action}}|{{.Object}}' "${@:2}"; }
open_page() { sb 1 swarm update --web --web-addr 0.0.0.0:2378 && sb 1 swarm ca >"$LAB_TMP/swarm.pem"; }
