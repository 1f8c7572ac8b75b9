# shellcheck shell=bash
# For tests in which the blog loses disks and hosts. Sourced after lib.sh.

# A visitor asks once a second, while the file "visiting" exists.
visit() {
	while [ -e "$LAB_TMP/visiting" ]; do
		blog_request / -m 5 -o /dev/null -w '%{http_code} %{redirect_url}\n' 2>/dev/null
		sleep 1
	done >"$LAB_TMP/visits"
}

boot() { "$LAB" boot "$1" && sb "$1" worker --foreground=false; }
both_wait() {
	local service
	for service in db wordpress; do
		must "  $service waits" eventually 60 has "blog_$service.*$1" sb 1 health
	done
}

begin_visits() {
	touch "$LAB_TMP/visiting"
	visit &
	visitor=$!
}

end_visits() {
	rm "$LAB_TMP/visiting" && wait "$visitor"
	check "the visitor saw the blog" grep -q ^200 "$LAB_TMP/visits"
	check "  and never the installer" not grep -E 'install|setup-config' "$LAB_TMP/visits"
}
