#!/bin/bash
# The history of stacks and projects, and their rollback, on one host.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1

mkdir -p "$LAB_TMP/p/app" && cd "$LAB_TMP/p" || exit 1
cat >stack.yml <<'Y'
version: "3.8"
services:
  web: &box
    image: lab/box
    command: [sh, -c, "test $V != bad && exec sleep 9999"]
    environment: {PASSWORD: "hidden$V"}
    stop_grace_period: 0s
    configs: [page]
    secrets: [key]
    deploy: {update_config: {order: start-first, monitor: 2s}}
  api: *box
configs: {page: {file: page}}
secrets: {key: {file: key}}
Y
with() { x 1 env -u SUDO_USER V="$1" DOCKER_CONFIG="$PWD" timeout $((60 + PATIENCE_S)) "${@:2}"; }
deploy() { with "$1" "$SWARMBOX" stack deploy -q --resolve-image never -c stack.yml "${@:2}" s; }
column() { sb 1 stack history --format "{{.$2}}" "$1" | paste -sd' '; }
inside() { d 1 exec "$(d 1 ps -q --filter "name=$1[.]")" sh -c "$2"; }
tells() { "${@:2}" >told 2>&1 && has "$1" cat told; }
versions() { sb 1 service ls -q | xargs "$LAB" x 1 "$SWARMBOX" service inspect -f '{{.Version.Index}}'; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
echo one >page && echo hidden-old >key
check "a first deploy" deploy 1
echo two >page && echo hidden-new >key
check "a second one, with another config and secret" deploy 2
check "the history names the changes" has "^2 .* $(id -un)@h1 .* lab/box.* web: .*env PASSWORD, config s_page, secret s_key" \
	sb 1 stack history --no-trunc s
check "  and no value" not has hidden x 1 curl -sf --unix-socket /run/swarmbox/docker.sock http://d/swarm/stacks/s/history
check "the stack goes" sb 1 stack rm s

docker_deploy() { with "$1" docker -H unix:///run/swarmbox/docker.sock stack deploy --resolve-image never -c stack.yml d; }
check "docker's client deploys" docker_deploy 1
check "  one revision" eventually 15 is succeeded column d Outcome
check "  and a bad release" docker_deploy bad
check "  as another" eventually 15 is 'succeeded failed' column d Outcome
check "  which one command undoes" sb 1 stack rollback d
check "  in all services" eventually 10 is hidden1 inside d_api 'echo $PASSWORD'
check "that stack goes" sb 1 stack rm d

cat >compose.yaml <<'Y'
x-app: &app {build: app, volumes: ["data:/data"], stop_grace_period: 0s}
services:
  migrate: {<<: *app, command: [sh, -c, "cat /release >>/data/runs; ! grep bad /release"]}
  web:
    <<: *app
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {update_config: {monitor: 1s}}
volumes: {data: {}}
Y
printf 'FROM lab/box\nCOPY release /\n' >app/Dockerfile
c() { with '' env SWARMBOX_USER=ann "$SWARMBOX" compose "$@"; }
release() { echo "$1" >app/release && c up --wait --build --quiet-build "${@:2}"; }
project_has() { is "$1" inside p_web 'echo $(cat /release): $(cat /data/runs)'; }

for n in 1 2 3 4; do check "a project builds release $n" release $n; done
check "a migration fails" exits 1 release bad
check "  as the history says" eventually 5 has '^5 .* ann \(claimed by root@h1\) +failed .*p_migrate: .*exit \(1\)' c history
check "a dry run" c --dry-run rollback 1
check "  changes nothing" is '1 2 3 4 5' column p Revision
check "a rollback to the oldest image" tells 'p_migrate runs once' c rollback 1
check "  keeps the volume, and repeats no migration" project_has '1: 1 2 3 4 bad'
check "the same migration under --rollback-on-failure" exits 1 release bad --rollback-on-failure
check "  leaves that release" project_has '1: 1 2 3 4 bad bad'
check "the next release passes" release 5 --rollback-on-failure
check "  after its migration" project_has '5: 1 2 3 4 bad bad 5'

image=$(c history --format '{{.Revision}} {{.Images}}' | sed -n 's/^6 .*p-web:latest@\(sha256:[0-9a-f]*\).*/\1/p')
before=$(versions)
check "an old image is deleted" d 1 rmi -f "${image:?}"
# The node reports the loss a moment later.
is_refused() { has 'is gone' x 1 curl -s -XPOST --unix-socket /run/swarmbox/docker.sock 'http://d/swarm/stacks/p/rollback?to=6&check=1'; }
check "  the leader learns of it" eventually 2 is_refused
check "  its revision is refused" fails "revision 6 needs the image p-web:latest@$image, which is gone" c rollback 6
check "  and nothing has changed" is "$before" versions

check "another migration fails" exits 1 release bad
check "  and a container is stopped at its engine" d 1 kill "$(d 1 ps -q --filter name=p_web)"
check "  as the managers learn" eventually 10 has 'stopped at its engine' sb 1 health
check "  the rollback ends, and names it" tells 'p_web has a container that was stopped' c rollback
check "  with the command that starts it" c restart --no-deps web
check "  in the good release" project_has '5: 1 2 3 4 bad bad 5 bad'

cat >late.yml <<'Y'
services:
  slow: {image: lab/box, healthcheck: {test: sleep 6, interval: 1s}}
  brief: {image: lab/box, command: [sh, -c, "sleep 1; exit 3"], deploy: {restart_policy: {delay: 1s}}}
Y
check "a new service fails while another one starts" exits 1 sb 1 stack deploy --resolve-image never -c late.yml l
check "  that stack goes" sb 1 stack rm l

echo 'services: {web: {image: "127.0.0.1:9/app:$V", stop_grace_period: 0s, deploy: {update_config: {monitor: 1s}}}}' >stack.yml
for n in 1 2; do d 1 tag lab/box 127.0.0.1:9/app:$n && check "a stack runs tag $n" deploy $n; done
check "the first tag is deleted" d 1 rmi 127.0.0.1:9/app:1
if d 1 version | grep -qi podman; then
	check "  Podman cannot ask the registry" sb 1 stack rollback -d s
else
	check "  and no registry has it" fails 'cannot get 127.0.0.1:9/app:1.* from the registry' sb 1 stack rollback s
	check "  so nothing has changed" is '1 2' column s Revision
fi
lab_end
