#!/bin/bash
# One blank host recovers a swarm of two lost hosts from a bucket and its key: a project's volumes,
# folder, secret and built image. The test then checks a dump, and restores into a running swarm.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
hosts=(1 2)
lab_begin ${#hosts[@]}

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 volume ls; sb 1 stack ps --no-trunc notes; } 2>&1 | sed 's/^/      /'
	lab_end
}
in_task() { sb 1 service exec "$1" sh -c "$2"; }
recover() { sb 1 offsite recover -y --credentials "$CREDENTIALS" --advertise-addr "$(address 1)" "$@" "$DESTINATION"; }
is_only_a_drill() {
	has '^notice .*is a drill' sb 2 health && has '^notice .*is sealed' sb 2 health && is 2 eval 'sb 2 health | wc -l' &&
		is '1/1 1/1 1/1 1/1' eval 'sb 2 service ls --format "{{.Replicas}}" | xargs'
}
names_of_unplaced() {
	! recover -q --nodes 1 2>"$LAB_TMP/unplaced" && sed 's/.*constraints of \([a-z_]*\):.*/\1/' "$LAB_TMP/unplaced" | xargs
}
turn_on() { (umask 077 && offsite_enable --schedule @yearly >"$LAB_TMP/key"); }

mkdir -p "$LAB_TMP/notes/data" && cd "$LAB_TMP/notes" || exit
echo sesame >word
printf 'FROM lab/box\nENV RELEASE=7\n' >Dockerfile
cat >compose.yaml <<'END'
services:
  app:
    build: .
    command: [sh, -c, 'cat /named/text /folder/text /anonymous/text >/at-start; sleep 1000']
    stop_signal: KILL
    volumes: [named:/named, ./data:/folder, /anonymous]
    secrets: [word]
volumes: {named: }
secrets: {word: {file: word}}
END

must "restic's image" restic_image "${hosts[@]}"
must "a bucket" s3_start 0
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a project" sb 1 compose up --wait
must "  stores data" in_task notes_app 'echo a >/named/text; echo b >/folder/text; echo c >/anonymous/text'
echo 'ENV LATER=yes' >>Dockerfile
must "  and gets a second release" sb 1 compose up --build --wait
must "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
must "  runs a database with a dump" sb 1 service create -q --name db --mount source=db,target=/db \
	--stop-signal KILL --constraint node.role==worker --label 'swarmbox.backup.dump=echo rows' \
	--label 'swarmbox.backup.load=cat >/db/loaded' --label swarmbox.backup.exclude=image lab/box sleep 1000
must "  which may run anywhere" sb 1 service update -q --constraint-rm node.role==worker db
must "one command turns backups on" turn_on
must "  the first run ends" eventually 120 offsite_is_idle
must "  all is well" has '^All is well' sb 1 health
check "  volume ls has the age" has '^notes_named .* ago$' sb 1 volume ls
check "  and so have the metrics" has '^swarm_backup_timestamp_seconds.*"notes_named"} [1-9]' \
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/metrics
listed=$(sb 1 offsite ls | awk '$3 == "state" { print $2 }')

cd "$LAB_TMP" && rm -r notes
"$LAB" crash 2
must "the host is wiped" host_clean 1
restic_image 1 >/dev/null
(umask 077 && printf 'SWMKEY-1-%043d\n' 0 >wrong)
check "a wrong key is named" fails 'key' recover --key-file wrong
check "  like a time without a backup" fails 'no backup up to then' recover --key-file key --at 2020-01-01
check "  but a time of offsite ls finds its run" is "${listed:?}" recover --key-file key --list --at "$listed"
must "the recovery waits for the other host" has 'swarmbox join --token' recover --key-file key
"$LAB" crash 1 && "$LAB" boot 1
must "  also after a power cut" start 1
check "  and so do the tasks" eventually 30 has 'has not been restored from the backup yet' sb 1 stack ps --no-trunc notes
must "a node that takes no tasks" sb 1 node update --availability pause h1
check "  gets no data" is "notes_app db" names_of_unplaced
must "  until that changes" sb 1 node update --availability active h1
must "one command brings the swarm back" recover --key-file key --nodes 1
must "  the task has begun with its data, secret and image" eventually 30 is 'a b c sesame 7' \
	in_task notes_app 'echo $(cat /at-start /run/secrets/word) $RELEASE'
must "  all is well" eventually 30 has '^All is well' sb 1 health

check "  the dump is loaded" is rows in_task db 'cat /db/loaded'
must "the project rolls back" sb 1 stack rollback notes
check "  to the first release" is 7 in_task notes_app 'echo $RELEASE$LATER'
check "a schedule in a named zone" offsite enable --schedule-zone Asia/Tokyo
check "  follows its clock" has 'next at .*-12-31T15:00:00Z' sb 1 offsite status
then=$(sb 1 offsite ls --format '{{.Time}}' notes_named)
must "new data" in_task notes_app 'echo x | tee /named/text /folder/text'
must "  is saved" offsite run
must "a volume returns under a new name" offsite restore --as copy notes_named
check "  with the last data" is x d 1 run --rm -v copy:/copy lab/box cat /copy/text
must "the project returns as of the first backup" offsite restore --stack notes --at "$then"
check "  in a new task" eventually 30 is 'a b c' in_task notes_app 'echo $(cat /at-start)'
check "the key alone gives a stack's password" is "$(sb 1 offsite key stack-notes)" \
	echo "SWMKEY-1-$(printf stack-notes | openssl dgst -sha256 -hmac "$(<key)" -binary | base64 | tr -d =)"

mkdir -p site/pages && head -c 5000000 /dev/urandom >site/pages/large
sum=$(md5sum <site/pages/large)
cat >site/compose.yaml <<'END'
services:
  web: {image: lab/box, command: sleep 1000, volumes: ['./pages:/pages:ro', ./pages/uploads:/uploads]}
END
must "a project with a folder that it only reads, and data within it" sb 1 compose -f site/compose.yaml up --wait
must "a node's label" sb 1 node update --label-add disk=fast h1
must "  and a service that needs it, and that node's id" sb 1 service create -q --name tied \
	--constraint node.labels.disk==fast --constraint "node.id==$(sb 1 node ls -q)" lab/box sleep 1000
must "autolock" sb 1 swarm update --autolock
must "  all is saved" offsite run
"$LAB" crash 1 && rm -r notes site
must "a blank host with another name and address" host_clean 2
restic_image 2 >/dev/null
must "  takes over in a drill" sb 2 offsite recover --drill --key-file key --credentials "$CREDENTIALS" "$DESTINATION"
check "  with the folder" eventually 30 is "$sum" sb 2 service exec site_web sh -c 'md5sum </pages/large'
check "  and all services" eventually 30 is_only_a_drill
check "  but makes no backup" fails 'backups are off' sb 2 offsite run
lab_end
