#!/bin/bash
# pre_start, post_start and pre_stop: when they run, with what, and how they fail.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"

compose() { sb 1 compose -p p -f "$LAB_TMP/compose.yaml" "$@"; }
# notes: what the hooks and the program have written since the last call.
notes() { d 1 run --rm --network none -v p_data:/d lab/box sh -c 'cat /d/log; : >/d/log' | xargs; }
refused() { has "$1" echo "$(compose "${@:2}" 2>&1 | tr '\n' ' '; echo "=${PIPESTATUS[0]}")"; }
states() { compose ps -a --format '{{.State}}' "$1" | xargs; }
hook_containers() { d 1 ps -aq --filter name=-hook | wc -l; }
resolve() { compose exec -T db sh -c "ping -c 1 -W 1 $1 2>&1; true"; }

lab_begin 1
cat >"$LAB_TMP/compose.yaml" <<'END'
x-box: &box {image: lab/box, command: sleep 999, stop_signal: SIGKILL, volumes: ["data:/d"]}
services:
  db: {<<: *box, command: httpd -f -h /etc, networks: [back]}
  app:
    <<: *box
    command: sh -c 'until rm /crash 2>/dev/null; do sleep 0.2; done'
    restart: always
    depends_on: [db]
    networks: [default, back]
    ports: ["8080:80"]
    environment: {A: own, B: own}
    pre_start:
      - {command: "sh -c 'echo $$A-$$B >>log; chmod 666 log'", environment: {B: "{{x}}"}, working_dir: /d}
      - {image: lab/box, command: "sh -c 'wget -q http://db/hostname && echo db >>/d/log'"}
    post_start:
      - {command: "sh -c 'sleep 1; echo post-$$(id -u)-$$C >>/d/log'", user: "7", environment: [C=hidden]}
    pre_stop: [{command: [sh, -c, echo stop >>/d/log]}]
  pair:
    <<: *box
    scale: 2
    command: sh -c 'echo run >>/d/log; sleep 999'
    pre_start: [{command: "sh -c 'sleep 2; echo once >>/d/log'"}]
  early: {<<: *box, pre_start: [{command: "true"}, {command: "sh -c 'cat /d/ok || exit 17'"}]}
  wrong: {<<: *box, pre_start: [{command: [sh, -c, 'printf "ERROR: no table\nLINE 1: t\n  ^\n"; exit 1']}]}
  absent: {<<: *box, pre_start: [{image: lab/absent}]}
  unpulled: {<<: *box, pre_start: [{image: lab/absent, pull_policy: never}]}
  fresh: {<<: *box, pre_start: [{image: "lab/box:other", pull_policy: always, command: "true"}]}
  late: {<<: *box, post_start: [{command: "sh -c 'echo no luck; exit 3'"}]}
  last: {<<: *box, pre_stop: [{command: "false"}]}
  stuck: {<<: *box, pre_start: [{command: sleep 999}]}
  locked:
    <<: *box
    user: "1000"
    cap_drop: [ALL]
    read_only: true
    secrets: [shared]
    volumes: ["data:/d", "kept:/kept:ro"]
    networks: {back: {use_service_name_alias: false, aliases: [other]}}
    pre_start:
      - command: sh -c 'echo $$(id -u) $$(grep CapBnd /proc/self/status) $$(grep -c " / .* ro," /proc/mounts) $$(cat /run/secrets/*) >>/d/log'
      - command: sh -c 'touch /new && echo $$(id -u) $$(cat /seed/a /run/secrets/own) $$(ls /sys/class/net | grep -c eth) >/kept/made'
        user: root
        read_only: false
        cap_add: [DAC_OVERRIDE]
        network_mode: none
        secrets: [own]
        volumes: ["kept:/kept", "./seed:/seed:ro"]
networks: {back: {}}
volumes: {data: {}, kept: {}}
secrets: {shared: {file: shared}, own: {file: own}}
END
mkdir "$LAB_TMP/seed"
echo seed >"$LAB_TMP/seed/a"
echo shared >"$LAB_TMP/shared"
echo own >"$LAB_TMP/own"
chmod 644 "$LAB_TMP/shared" "$LAB_TMP/own" "$LAB_TMP/seed/a"
check "init" sb 1 init --advertise-addr "$(address 1)"
check "up" compose up -d app
check "has waited for the hooks, in their order" is "own-{{x}} db post-7-hidden" notes
app=$(d 1 ps -q --filter name=p_app)
check "the container's labels lack their variables" not has hidden d 1 inspect "$app"
check "and tell always from unless-stopped" has swarmbox.restart.always d 1 inspect "$app"
check "up again" compose up -d app
check "a crash" d 1 exec -d "$app" touch /crash
check "and a restart" eventually 10 has '^Running.* 1$' sb 1 service ps --format '{{.CurrentState}} {{.Restarts}}' p_app
check "run no hook" always 2 is "" notes
check "restart" compose restart app
check "runs two" is "stop post-7-hidden" notes
check "stop" compose stop app
check "start" compose start app
check "run all" is "stop own-{{x}} db post-7-hidden" notes
check "a new container" compose up -d --force-recreate --no-deps app
check "does so, too" is "stop own-{{x}} db post-7-hidden" notes
check "two replicas" compose up -d pair
check "wait for one pre_start" is "once run run" notes

check "a service with restrictions" compose up -d locked
check "passes them and its secret to a step" is "1000 CapBnd: 0000000000000000 1 shared" notes
check "another step has its own user, root, mounts, secret and network" is "0 seed own 0" compose exec -T locked cat /kept/made
check "the service has none of these" is "shared" compose exec -T locked sh -c \
	'ls /run/secrets; ls -d /seed /.pre_start 2>/dev/null; touch /kept/made 2>/dev/null && echo writable; true'
locked=$(d 1 ps -q --filter name=p_locked)
check "up again" compose up -d locked
check "keeps its container" is "$locked" d 1 ps -q --filter name=p_locked
check "an alias resolves" eventually 5 has "PING other" resolve other
check "but not the name that the file has turned off" has "bad address" resolve locked

cat >"$LAB_TMP/stack.yaml" <<'END'
services:
  web: {image: lab/box, command: sleep 999, stop_signal: SIGKILL, security_opt: ["no-new-privileges:true", "seccomp:unconfined"]}
END
stack_status() { d 1 exec "$(d 1 ps -q --filter name=s_web)" sh -c 'grep -E "^(NoNewPrivs|Seccomp):" /proc/1/status | xargs'; }
check "a stack with security options" sb 1 stack deploy --resolve-image never -d -c "$LAB_TMP/stack.yaml" s
check "gets only the one that restricts" eventually 20 is "NoNewPrivs: 1 Seccomp: 2" stack_status
check "stack rm" sb 1 stack rm s

check "a pre_start fails" refused 'status 17 \(pre_start\[1\]\): cat: .*=1$' up -d early
check "its container is only created" is created states early
check "the cause goes away" d 1 run --rm --network none -v p_data:/d lab/box touch /d/ok
check "up tries again" compose up -d early
check "a step's error is named" refused '\): ERROR: no table \.\.\. LINE 1: t .*=1$' up -d wrong
check "and health points to no empty log" eventually 10 has "no table.*service ps --no-trunc p_wrong" sb 1 health
check "a missing image is named" refused 'pre_start\[0\].*=1$' up -d absent
check "and is not pulled if the step forbids that" refused 'pre_start\[0\]\): [Nn]o such image.*=1$' up -d unpulled
check "an image that no registry has" d 1 tag lab/box lab/box:other
check "serves a step that always pulls" compose up -d fresh
check "a post_start fails" refused 'late hook exited with status 3.*no luck.*=1$' up -d late
check "its container runs" is running states late
check "a service with a bad pre_stop" compose up -d last
check "down tells of that" refused 'last hook exited with status 1.*=1$' down last
check "a pre_start hangs" refused 'in time.*=1$' up -d --wait --wait-timeout 2 stuck
check "in the only hook's container" eventually 5 is 1 hook_containers
check "down" compose down
check "leaves none" eventually 5 is "" d 1 ps -aq
lab_end
