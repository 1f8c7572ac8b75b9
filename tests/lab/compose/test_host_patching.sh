#!/bin/bash
# A copied folder and a database go through two rounds of docs/guides/patching.md while a client writes, and
# then lose their host. Only the database has the label.
# shellcheck disable=SC2016,SC2034,SC2317 # eval uses the variables, and check calls the functions
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 3
DATA=$OWN/p/project/data
manager=1

# ask PORT [ROW]: makes the service at PORT append ROW, or without ROW prints all its rows.
ask() { x 0 curl -sSf -m 2 "http://$("$LAB" ip $manager):$1/cgi-bin/rows?${2:-}"; }
# Appends numbered rows to the services at both ports until the file "stop" exists. The file
# "acknowledged" gets each row that both have accepted. Each row goes to port 8081 first.
write_on() {
	local row=0
	until [ -e stop ]; do
		manager=$((++row % 3 + 1))
		if is ok ask 8081 $row && is ok ask 8082 $row; then echo $row >>acknowledged; fi &>/dev/null
		lab_pause 0.2
	done
}
has_more_than() { [ "$(wc -l <acknowledged)" -gt "$1" ]; }
takes_writes() { eventually 30 has_more_than "$(wc -l <acknowledged)"; }
# lacks PORT FILE: prints the file's rows that the service does not have.
lacks() { local wanted && wanted=$(sort "$2") && ask "$1" | sort | comm -13 - <(echo "$wanted"); }
peer() { sb $manager service ps -f desired-state=running --format '{{.VolumeCopy}}' p_db | grep -oP '^on \Kh.'; }
is_well() { has '^All is well' sb "$manager" health; }

check "three managers" eval 'sb 1 init --advertise-addr $(address 1) &&
	join 2 --token $(token 1 manager) $(address 1) && join 3 --token $(token 1 manager) $(address 1)'
project p
cat >rows <<'EOF'
#!/bin/sh
printf '\r\n'
if [ -z "$QUERY_STRING" ]; then cat /v/rows; else echo "$QUERY_STRING" >>/v/rows && echo ok; fi
EOF
cat >compose.yml <<'EOF'
x-server: &server {image: lab/box, command: httpd -f -h /w, stop_signal: SIGKILL, restart: always}
services:
  app:
    <<: *server
    ports: ["8081:80"]
    volumes: ["./rows:/w/cgi-bin/rows:ro", "./data:/v", "./app.ini:/app.ini"]
  db:
    <<: *server
    ports: ["8082:80"]
    volumes: ["./rows:/w/cgi-bin/rows:ro", "rows:/v"]
    deploy: {labels: {swarmbox.copy: 10m, swarmbox.copy.wait: 3s}}
volumes: {rows: {}}
EOF
chmod +x rows && echo one >app.ini && commit . && : >acknowledged
check "up" up || lab_end
write_on &
writer=$!
check "  all is well" eventually 30 eval 'is_well && has "^h" peer && takes_writes'

home=$(hosts_of p_app) target=$(peer) before=$(far ps -q)
check "somebody's files lie in the folder's place on its peer" x "${target#h}" sh -c "mkdir -p $DATA && echo theirs >$DATA/file"
check "  a drain fails" exits 2 sb 1 node update --availability drain --wait "$home"
cp "$LAB_TMP/out" said
check "  says why" has "runs on.*: $target has other data named $DATA" cat said
check "  and stops nothing" eval 'takes_writes && is "$before" far ps -q'
check "  nor touches the files" is theirs x "${target#h}" cat $DATA/file
check "  they go" eval 'sb 1 node update --availability active $home && x ${target#h} rm -r $DATA'
sb 1 health | grep -oP "forget \K(--stack )?\S+(?= --warnings)" | while read -ra what; do sb 1 volume forget "${what[@]}" --warnings >/dev/null </dev/null; done

moves=0
for host in 1 2 3 1 2 3; do
	manager=$((host % 3 + 1))
	check "before h$host, all is well" eventually 90 is_well || break
	[ "$(hosts_of p_app $manager)" != h$host ] || moves=$((moves + 1))
	check "  drain" sb $manager node update --availability drain --wait h$host || break
	check "  the site works without it" eval '"$LAB" crash $host && takes_writes'
	check "  it returns" eval '"$LAB" boot $host && start $host &&
		eventually 30 sb $manager node update --availability active h$host'
done
check "the folder has returned to a host" test $moves -ge 3
check "no file is lost" is '' lacks 8081 acknowledged
check "  and no row" is '' lacks 8082 acknowledged
check "  all is well" eventually 90 is_well
check "the former contents go without a shell" sb 1 volume rm --former $DATA
check "  on all hosts" is '' eval 'for i in 1 2 3; do x $i find /var/lib -path "$DATA.*"; done'

cp acknowledged early
echo two >app.ini
check "a release, long before the next copy" up
home=$(hosts_of p_app)
manager=$((${home#h} % 3 + 1))
check "  then the host is lost" eval 'takes_writes && "$LAB" crash ${home#h} && lab_pause 3 && takes_writes'
touch stop && wait $writer
check "  the release's file is there" is two sb $manager service exec p_app cat /app.ini
check "  and the rows from before it" is '' lacks 8082 early
ask 8082 >present
check "  each row has its file" is '' lacks 8081 present
lab_end
