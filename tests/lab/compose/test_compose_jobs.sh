#!/bin/bash
# Top-level jobs on a real engine: a built job, a chain of jobs, Ctrl-C within that chain, a schedule
# that fires, and time zones by their names.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"

compose() { sb 1 compose -p p -f "$LAB_TMP/compose.yaml" --progress quiet "$@"; }
# notes: what the jobs have written since the last call.
notes() { d 1 run --rm --network none -v p_data:/d lab/box sh -c 'cat /d/log; : >/d/log' | xargs; }
services() { sb 1 service ls --format '{{.Name}}' | sort | xargs; }
stdout_of() { "$@" 2>/dev/null; }
stderr_of() { { "$@" >/dev/null; } 2>&1; }
next_run() { compose ps -a --format '{{.NextRunAt}}' "$1"; }
# due ZONE: prints the next 15 February, 03:00 in that zone, as the C library computes it.
due() {
	local year
	year=$(date +%Y)
	[ "$(TZ=$1 date -d "$year-02-15 03:00" +%s)" -gt "$(date +%s)" ] || year=$((year + 1))
	date -u -d "TZ=\"$1\" $year-02-15 03:00" +%FT%TZ
}

lab_begin 1
printf 'FROM lab/box\nENV BUILT=yes\n' >"$LAB_TMP/Dockerfile"
echo URL=postgres://db >"$LAB_TMP/db.env"
cat >"$LAB_TMP/compose.yaml" <<'END'
x-box: &box {image: lab/box, volumes: ["data:/d"], triggers: {manual: true}}
services:
  db: {image: lab/box, command: httpd -f -h /etc, stop_signal: SIGKILL}
jobs:
  prepare:
    <<: *box
    command: sh -c 'wget -qO /dev/null http://db/hostname && echo prepare | tee -a /d/log'
    depends_on: [db]
  migrate:
    <<: *box
    image: migrate
    build: .
    env_file: db.env
    command: sh -c 'echo migrate >>/d/log; echo $$BUILT $$URL $$MODE; exit $${STATUS:-0}'
    depends_on: {prepare: {condition: service_completed_successfully}}
  slow:
    <<: *box
    command: sh -c 'trap "exit 130" INT; echo slow >>/d/log; sleep 999 & wait'
  after: {<<: *box, command: sh -c 'echo after >>/d/log', depends_on: [slow]}
  tick: {image: lab/box, command: echo fired, triggers: {schedule: ["* * * * *"]}}
  morocco:
    build: .
    triggers: {schedule: [{cron: "0 3 15 2 *", timezone: Africa/Casablanca}]}
  both:
    image: lab/box
    triggers:
      schedule: [{cron: "0 3 15 2 *", timezone: UTC}, {cron: "0 3 15 2 *", timezone: Europe/Paris}]
volumes: {data: {}}
END
check "init" sb 1 init --advertise-addr "$(address 1)"
check "config accepts the names of time zones" is "" stderr_of compose config
check "up deploys the service and the schedules" compose up -d --wait
check "  and no manual job" is "p_both p_db p_morocco p_tick" services
check "a zone that departs from its last rule" is "$(due Africa/Casablanca)" next_run morocco
check "the earliest of two zones" is "$(due Europe/Paris)" next_run both

check "run builds a job, and prints only its own output" \
	is "yes postgres://db fast" stdout_of compose run --rm -T -e MODE=fast migrate
check "  after the job that it depends on" is "prepare migrate" notes
check "run returns the job's status" exits 7 compose run --rm -T -e STATUS=7 migrate
check "  and has run the other job again" is "prepare migrate" notes

# env restores SIGINT, which a command in the background would otherwise ignore.
x 1 sh -c "echo \$\$ >$LAB_TMP/pid; exec env --default-signal=INT $SWARMBOX compose -p p \
	-f $LAB_TMP/compose.yaml run --rm -T after" >"$LAB_TMP/said" 2>&1 &
chain=$!
check "a chain has begun" eventually 30 is slow notes
x 1 kill -INT "$(cat "$LAB_TMP/pid")"
wait "$chain"
check "Ctrl-C ends it" is 130 echo $?
check "  before the next job" is "" notes
check "  and no run is left" eventually 15 is "p_both p_db p_morocco p_tick" services

check "the schedule fires" eventually 70 has fired compose logs tick
check "an archive has the schedules" eval 'compose save | sb 1 compose -p copy --progress quiet load'
check "  with their zones" is "$(due Africa/Casablanca)" \
	sb 1 compose -p copy ps -a --format '{{.NextRunAt}}' morocco
check "  as jobs" has '^jobs:' sb 1 compose -p copy config --deployed
check "  which go without a file" sb 1 compose -p copy down
check "down removes the schedules" eval 'compose down && is "" services'
lab_end
