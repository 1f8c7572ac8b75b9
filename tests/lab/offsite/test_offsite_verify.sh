#!/bin/bash
# `offsite verify` passes PostgreSQL's good data and fails its damaged data. A trial gets copies of its
# service's files in each form, and changes none of the originals.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "verifications" "PostgreSQL is missing"; lab_end; }
restic_find
lab_begin 1

must() { check "$@" || lab_end; }
# verify STATUS STACK: the command ends with that status. `said` then searches its output.
verify() {
	sb 1 offsite verify --format json "$2" >"$LAB_TMP/verified" 2>&1
	local status=$?
	cat "$LAB_TMP/verified"
	[ "$status" = "$1" ]
}
said() { has "$1" cat "$LAB_TMP/verified"; }
outcome() { has "\"Outcome\":\"$2\"" grep "\"Service\":\"$1\"" "$LAB_TMP/verified"; }
laptop() { x 0 env "SWARMBOX_HOST=unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$SWARMBOX" "$@"; }

folder_start
must "images" eval 'restic_image 1 && dumps_postgres_image 1'
must "a swarm" sb 1 init --advertise-addr "$(address 1)"

mkdir -p "$LAB_TMP/shop/init" && cd "$LAB_TMP/shop" && install -d -o 999 -m 700 dumped || exit
echo 'create table orders as select generate_series(1, 100) as id' >init/orders.sql
cp -r init scripts
echo sesame >password
cat >compose.yaml <<END
x-postgres: &postgres
  image: lab/postgres
  environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD_FILE: /run/secrets/password}
  secrets: [password]
  healthcheck: {test: psql -h 127.0.0.1 -U shop -c 'table orders', interval: 1s, start_period: 2m}
  labels: {swarmbox.backup.exclude: image}
services:
  plain: # its data is in the image's VOLUME
    <<: *postgres
    volumes: [./init:/docker-entrypoint-initdb.d:ro]
  hardened:
    <<: *postgres
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
    security_opt: [no-new-privileges:true]
    sysctls: {net.core.somaxconn: 1024}
    volumes: [./init:/docker-entrypoint-initdb.d:ro, ./db:/var/lib/postgresql/data]
    depends_on: {owner: {condition: service_completed_successfully}}
  owner: {image: lab/box, command: chown 999 /db, volumes: [./db:/db], labels: {swarmbox.backup.exclude: image}}
  dumped:
    <<: *postgres
    user: '999'
    volumes: [./scripts:/docker-entrypoint-initdb.d, ./dumped:/var/lib/postgresql/data]
    labels:
$(manual_labels postgres)
      swarmbox.backup.exclude: image,/docker-entrypoint-initdb.d
secrets: {password: {file: password}}
END
# in_data COMMAND: runs it in the data folders of the two stopped databases.
in_data() {
	local folder
	for folder in db "$(d 1 volume inspect -f '{{.Mountpoint}}' "$(d 1 volume ls -qf name=shop_plain)")"; do
		x 1 env -C "$folder" sh -ec "$1" || return
	done
}
must "three databases" sb 1 compose up --wait
must "  two are stopped" sb 1 compose stop plain hardened
must "  and damaged" in_data 'cp global/pg_control whole; printf damaged! | dd of=global/pg_control conv=notrunc'
must "backups are on" offsite_enable --schedule @yearly
must "  the first run ends" eventually 120 offsite_is_idle
must "the live data is mended" in_data 'cat whole >global/pg_control'
must "  and serves" sb 1 compose up --wait
check "the damaged backup fails" exits 1 sb 1 offsite verify shop
sb 1 offsite status >"$LAB_TMP/verified" 2>&1
for name in plain hardened; do
	check "  for $name" said "shop_$name does not start on its backup"
	check "    with PostgreSQL's words" said "^shop_$name \| .*incorrect checksum in control file"
done
check "  health warns" has 'warning.*verification of stack-shop has failed' sb 1 health
must "a good backup" offsite run
check "  passes" verify 0 shop
for name in plain hardened dumped; do check "  for $name" outcome "shop_$name" passed; done
check "  health is content" not has verif sb 1 health
must "the databases are removed" sb 1 compose down -v

# Each start reads all files, and appends a line to those that it can write.
mkdir -p "$LAB_TMP"/checkout/{small,large/deep,data/inner} && cd "$LAB_TMP/checkout" || exit
echo good | tee read written small/text large/deep/text word setting >/dev/null
head -c 600000 /dev/zero >large/blob
ln -s deep/text large/link
cat >compose.yaml <<'END'
services:
  app:
    image: lab/box
    command:
      - sh
      - -ec
      - |
        for f in /read /written /small/text /large/link /run/secrets/word /setting; do
          grep -q good $$f || { echo $$f is damaged; exit 3; }
        done
        test "$$(wc -c </large/blob)" = 600000
        grep -q upstream /etc/hosts
        echo start | tee -a /written /data/starts /inner/starts
        exec httpd -f -h /small
    stop_signal: KILL
    healthcheck: {test: wget -qO- http://$$(hostname)/text, interval: 1s, start_period: 1m}
    labels: {swarmbox.backup.exclude: image}
    extra_hosts: [upstream:192.0.2.9]
    secrets: [word]
    configs: [setting]
    volumes: [./read:/read:ro, ./written:/written, ./small:/small:ro, ./large:/large:ro, ./data:/data, ./data/inner:/inner]
secrets: {word: {file: word}}
configs: {setting: {file: setting}}
END
cp -a . ../laptop && cp -a . ../stack || exit
must "a project from a checkout" sb 1 compose up --wait
cd ../laptop && must "one from a laptop" laptop compose up --wait
cd ../stack && sed -i 's|\./data:|data:|; $a volumes: {data: }' compose.yaml
x 1 mount --bind "$PWD" /srv # a stack's binds below /tmp count as the host's own
must "and a stack" sb 1 stack deploy --detach=false --resolve-image never -c /srv/compose.yaml stack
must "  are saved" offsite run
for name in checkout laptop stack; do
	check "$name passes" has 'has passed$' sb 1 offsite verify $name
	check "  and its files are as before" is 3 sb 1 service exec "${name}_app" \
		sh -c 'cat /written /data/starts /inner/starts | grep -c start'
done

cd ../laptop && echo new >large/more
must "a release after the backup" laptop compose up --wait
check "  passes with its own files" verify 0 laptop
check "    which it names" said 'large is not in that backup'
check "    and has started" outcome laptop_app passed

for name in checkout laptop; do must "$name damages its single file" sb 1 service exec "${name}_app" sh -c 'echo bad >/written'; done
must "  that is saved" offsite run
for name in checkout laptop; do
	must "$name mends the live file" sb 1 service exec "${name}_app" sh -c 'echo good >/written'
	check "  but its backup fails" verify 1 $name
	check "  with the trial's words" said "^${name}_app \| /written is damaged"
done

python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("../stack/small/db.sock")'
echo bad >../stack/read
check "a socket in a folder excuses a failed start" verify 2 stack
check "  and is named" said 'stack_app was not tried.*/small .h1: a socket cannot be copied'
rm ../stack/small/db.sock && echo good >../stack/read

truncate -s 2G ../stack/large/film
check "a folder that is too large to copy leaves it untried" verify 2 stack
check "  but is named" said 'stack_app was not tried.*/large is too large'
check "  the stack is not verified" has 'stack_data .*no \(not tried\)' sb 1 offsite status
check "  and health says so" has 'notice.*stack-stack: the backup is not verified' sb 1 health
# Ignore the folders of fetched dumps, which stay for ten minutes.
check "no copy is left" eventually 30 is '' x 1 find /var/lib/swarmbox/copies -maxdepth 1 \
	'(' -name 'archive.*' -o -name 'spent.*' ')' ! -exec test -e '{}/dump' ';' -print
lab_end
