#!/bin/bash
# Good and bad releases of a real application on three managers, under load. After at most one command
# the last good release runs, and no request has failed. CASES="lost_leader ...": only these.
# shellcheck disable=SC2317,SC2329 # the cases are called by their names
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/applications/lib.sh"
command -v mmdebstrap >/dev/null || { unavailable "releases under load" "no mmdebstrap"; lab_end; }
apps=(shop)
lab_begin 3
sources=$LAB_TMP/shop/app
good=1 number=1

# Writes each answer as a line, until the file "loading" is gone.
load() {
	while [ -e "$LAB_TMP/loading" ]; do
		printf '%s\n' "$(shop_request 2>&1)"
		lab_pause
	done >>"$LAB_TMP/answers"
}

write_good() {
	cp "$APPLICATIONS/shop/app/worker.php" "$sources" && cp "$APPLICATIONS/shop/app/html/index.php" "$sources/html"
	shop_write_release $((++number)) "${1:-DO 1}"
}

# Writes a broken release: its migration succeeds, but the web server answers with 500, and the
# worker exits.
write_broken() {
	write_good
	echo '<?php http_response_code(500); exit(1);' | tee "$sources/worker.php" >"$sources/html/index.php"
}

# Prints the release in each running container of web and worker.
releases() {
	local host id
	for host in 1 2 3; do
		for id in $(d "$host" ps -q --filter name=shop_w); do d "$host" exec "$id" cat /var/www/release; done
	done | paste -sd' '
}

newest() { shop history --format "$1" | tail -1; }
is_after() { [ "$(newest '{{.Revision}}')" -gt "$1" ]; }
is_rolled_back() { has '^rollback-on-failure succeeded' newest '{{.By}} {{.Outcome}}'; }
leader() { sb 1 node ls --format '{{.Hostname}} {{.ManagerStatus}}' | sed -n 's/^h\(.\) Leader/\1/p'; }

last_good_runs() {
	must "  release $good runs" eventually 30 is "$good $good $good" releases
	check "  and answers" eventually 10 has "^release $good: apples" tail -1 "$LAB_TMP/answers"
	check "  none of $(wc -l <"$LAB_TMP/answers") requests has failed" \
		not grep -v '^release [0-9]*: apples' "$LAB_TMP/answers"
}

# begin_up OPTION...: starts `up` in the background, and returns when the managers have stored its
# revision.
begin_up() {
	local before
	before=$(newest '{{.Revision}}')
	shop up --wait --build "$@" >"$LAB_TMP/up.$number" 2>&1 &
	client=$!
	must "release $number begins" eventually 60 is_after "$before"
}

client_fails() {
	wait "$1"
	check "  its client fails" test $? = 1
}

roll_back() {
	local runs
	runs=$(shop_runs)
	must "  one command" shop rollback
	check "  repeats no migration" is "$runs" shop_runs
}

good_release() {
	write_good
	must "a good release" shop up --wait --build --rollback-on-failure
	good=$number
}

failed_migration() {
	write_good 'ALTER TABLE missing ADD x INT'
	must "a migration fails" exits 1 shop up --wait --build
	shop_write_release "$number" 'DO 1'
	roll_back
}

two_services() {
	write_broken
	must "a release breaks two services" exits 1 shop up --wait --build
	roll_back
}

two_at_once() {
	local first
	write_broken && begin_up --rollback-on-failure
	first=$client
	write_broken && MANAGER=3 begin_up --rollback-on-failure
	client_fails "$first"
	client_fails "$client"
	must "  both are undone" awaits is_rolled_back
}

killed_client() {
	write_broken && begin_up --rollback-on-failure
	must "  its client is killed" sb_signal 1 KILL 'compose up'
	wait "$client"
	must "  the leader undoes it" awaits is_rolled_back
}

lost_leader() {
	local lost MANAGER
	lost=$(leader) MANAGER=$((lost % 3 + 1))
	write_broken && begin_up --rollback-on-failure
	must "  the leader is killed" x "$lost" kill -KILL "$(daemon "$lost")"
	must "  another one leads" eventually 10 has "h[^$lost] .*Leader" sb "$MANAGER" node ls
	must "  and the first returns" start "$lost"
	client_fails "$client"
	must "  the new leader undoes the release" awaits is_rolled_back
}

check "images from Debian's packages" applications_images 1 2 3 || lab_end
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do must "host $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
must "the shop is prepared" shop_prepare
cat >"$LAB_TMP/shop/compose.override.yaml" <<'Y'
services:
  web:
    healthcheck:
      test: [CMD, php, -r, 'exit(file_get_contents("http://127.0.0.1/") ? 0 : 1);']
      interval: 1s
      start_period: 0s
      retries: 15
  worker:
    deploy: {update_config: {order: start-first}}
Y
must "  comes up" shop up --wait
must "  and stores data" shop_fill
touch "$LAB_TMP/loading"
load &
loader=$!
for case in ${CASES:-good_release failed_migration two_services two_at_once killed_client lost_leader}; do
	$case
	last_good_runs
done
rm "$LAB_TMP/loading"
wait $loader
shop history | sed 's/^/      /'
lab_end
