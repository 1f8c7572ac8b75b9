#!/bin/bash
# A removed project returns with its services, files and built image, and single files come to the client.
# Then come the verifications that must fail, and power cuts in a restore.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 1

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 stack ps --no-trunc notes; } 2>&1 | sed 's/^/      /'
	lab_end
}
in_task() { sb 1 service exec "notes_$1" sh -c "$2"; }
write_data() { in_task app "echo $1 | tee /named/text /folder/text; sync" && in_task db "echo $1 >/db/rows; sync"; }
read_data() { { in_task app 'cat /named/text /folder/text' && in_task db 'cat /db/rows'; } | xargs; }
# verify_fails REGEX: succeeds if `offsite verify` exits with 1, and each line that it prints (one
# for each service) matches.
verify_fails() {
	offsite verify >"$LAB_TMP/verified" 2>&1
	[ $? = 1 ] && [ -s "$LAB_TMP/verified" ] && ! grep -vE "$1" "$LAB_TMP/verified"
}
containers() { d 1 ps -q --filter label=com.docker.compose.project=notes; }

mkdir -p "$LAB_TMP/notes/data" && cd "$LAB_TMP/notes" || exit
echo sesame >word
echo GREETING=hello >.env
printf 'FROM lab/box\nENV RELEASE=7\n' >Dockerfile
cat >compose.yaml <<'END'
services:
  app:
    build: .
    command: sleep 1000
    stop_signal: KILL
    healthcheck: {test: 'true', interval: 1s}
    depends_on: [db]
    environment: [GREETING]
    volumes: [named:/named, ./data:/folder]
    secrets: [word]
  db:
    image: lab/box
    command: sleep 1000
    stop_signal: KILL
    healthcheck: {test: 'true', interval: 1s}
    volumes: [db:/db]
    labels:
      swarmbox.backup.dump: touch /db/rows; cat /db/rows
      swarmbox.backup.dump-only: 'true'
      swarmbox.backup.load: echo half >>/db/rows; sync; sleep 1; sed -i /half/d /db/rows; cat >>/db/rows
      swarmbox.backup.exclude: image
volumes: {named: , db: }
secrets: {word: {file: word}}
END

folder_start
must "restic's image" restic_image 1
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a project" sb 1 compose up --wait
must "  stores data" write_data saved
must "backups are on" offsite_enable --schedule @yearly
must "  the first run ends" eventually 120 offsite_is_idle
x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/projects >"$LAB_TMP/projects"
check "the project's record has the compose files" grep -q SourcesDigest "$LAB_TMP/projects"
check "  but no answer does" not grep '"Data"' "$LAB_TMP/projects"

must "the project is removed" sb 1 compose down -v --rmi local
cd "$LAB_TMP" && mv notes original
must "one command brings it back" offsite restore --yes --stack notes
check "  with its data" eventually 30 is 'saved saved saved' read_data
check "  its secret, image and variables" is 'sesame 7 hello' in_task app "echo \$(cat /run/secrets/word) \$RELEASE \$GREETING"
must "its files come to the client" offsite get --stack notes fetched
check "  as they were" eval 'cmp {original,fetched}/compose.yaml && cmp {original,fetched}/.env'
check "and so does one file of a volume" is saved offsite get notes_named:/text -

check "a dump comes as a file" eval 'offsite get dump:notes_db rows && grep -x saved rows'
check "  but replaces none" fails 'exists' offsite get dump:notes_db rows
check "a wrong path is named" fails 'has no /none' offsite get notes_named:/none .
must "live data" write_data live
before=$(containers)
must "verify passes" has 'has passed' sb 1 offsite verify
check "  as the metrics say" has '^swarm_backup_verified_timestamp_seconds.*notes.* [1-9]' \
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/metrics

# This restic drops the layers of each image that it fetches.
cat >hollow <<'END'
#!/bin/sh
/usr/bin/restic "$@" || exit
for archive in $(busybox find /fetched/images -type f 2>/dev/null); do
	busybox mkdir /fetched/x && cd /fetched/x && busybox tar xf "$archive" &&
		busybox find . -type f -size +100k | busybox xargs busybox rm && busybox tar cf "$archive" * &&
		cd / && busybox rm -r /fetched/x
done
END
chmod +x hollow
printf 'FROM %s\nCOPY hollow /usr/local/bin/restic\nENV PATH=/usr/local/bin:/bin\nENTRYPOINT ["restic"]\n' $RESTIC_IMAGE >Dockerfile
must "a hollow image" eval 'tar c hollow Dockerfile | DOCKER_BUILDKIT=0 d 1 build -t hollow - && offsite enable --image hollow'
check "  fails verify" fails "image .* cannot be restored.*archive lacks" offsite verify
check "  and health warns" has 'verification of stack-notes has failed' sb 1 health
must "  no longer" offsite enable --image $RESTIC_IMAGE

cp -a "$DESTINATION/stack-notes/data" whole
find "$DESTINATION/stack-notes/data" -type f -exec sh -c 'printf damaged | dd of="$1" seek=1 bs=20 conv=notrunc' - {} \; 2>/dev/null
check "damaged bytes fail verify" verify_fails 'cannot be restored'
cp -a whole/. "$DESTINATION/stack-notes/data"

x 1 mount -t tmpfs -o size=100k,mode=700 small /var/lib/swarmbox/copies
check "too little room is a clear refusal" verify_fails 'cannot be restored.*(room|full|space)'
x 1 umount /var/lib/swarmbox/copies
check "the live data is untouched" is 'live live live' read_data
check "  and so are its containers" is "$before" containers
check "  no trial is left" is "notes_db notes_named" eval 'd 1 volume ls -q | xargs'

# meddle_in_load CMD...: runs CMD while a restore loads a dump.
meddle_in_load() {
	local restorer
	sb 1 offsite restore --yes --stack notes >restoring 2>&1 &
	restorer=$!
	eventually 60 grep -q loading restoring && (cd notes && "$@") && wait "$restorer"
}
cp -r original/. notes
printf '%s\n' services: '  migrate: {image: lab/box, volumes: ["db:/db:ro"], command: "sh -c \"! grep half /db/rows\""}' \
	>notes/compose.override.yaml
sed -i 's/sleep 1;/sleep 3;/' notes/compose.yaml
must "a migration, which fails on half a dump" sb 1 compose --project-directory notes up --wait
check "up waits for a load" meddle_in_load sb 1 compose up --wait
check "  and so does run" meddle_in_load sb 1 compose run --rm -T --no-deps migrate
must "  live data" eventually 30 write_data live

has_one_time() { has '^(live live live|saved saved saved)$' read_data; }
is_settled() {
	x 1 curl -sf --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/offsite >status && not grep '"Restoring":[1-9]' status
}
# cut_power_at TEXT SECONDS: starts a restore, and cuts the power SECONDS after it has printed TEXT.
cut_power_at() {
	grep -qm1 "$1" <(sb 1 offsite restore --yes --stack notes 2>&1) && sleep "$2" && "$LAB" crash 1 && "$LAB" boot 1 && start 1
}
for step in fetching:0.5 putting:0 putting:0.4 putting:1 waiting:0.5 loading:0 loading:0.7; do
	must "a power cut at $step" cut_power_at "${step%:*}" "${step#*:}"
	must "  the restore ends" eventually 90 is_settled
	must "  with the old data or the new" eventually 60 has_one_time
	must "  and the project goes on" write_data live
done
lab_end
