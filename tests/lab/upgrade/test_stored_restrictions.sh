#!/bin/bash
# 0.7 has stored settings that this version refuses in a file. A rollback, set-image and a restore keep them.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
lab_begin 1
cd "$LAB_TMP" || exit 1

old() { SWARMBOX=$OLD "$@"; }
container() { d 1 ps -q --filter label=com.docker.compose.project=shop; }
# shellcheck disable=SC2016 # the task's shell expands it
release() { sb 1 service exec shop_web sh -c 'echo $RELEASE'; }
has_settings() {
	has '"Isolation": "hyperv"' sb 1 service inspect shop_web && has '"mine": "1"' sb 1 service inspect shop_web &&
		has 'enable_ip_masquerade": "false"' sb 1 network inspect shop_default
}
post_service() {
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock -H 'Content-Type: application/json' http://swarm/services/create \
		-d '{"Name": "plain", "Mode": {"Replicated": {"Replicas": 0}},
			"TaskTemplate": {"ContainerSpec": {"Image": "lab/box", "Isolation": "hyperv", "Mine": true}}}'
}

cat >compose.yaml <<'END'
name: shop
services:
  web:
    image: lab/box
    stop_signal: SIGKILL
    restart: always
    isolation: hyperv
    environment: [RELEASE=one]
    networks: {default: {driver_opts: {mine: 1}}}
    volumes: ["data:/data"]
    deploy: {update_config: {monitor: 1ms}}
networks:
  default: {driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}}
volumes: {data: }
END
folder_start
check "restic's image, and a second tag" eval 'restic_image_for_upgrade 1 && d 1 tag lab/box lab/box:two'
check "a swarm of 0.7" old sb 1 init --advertise-addr "$(address 1)"
check "  deploys the file" old sb 1 compose up -d --wait
sed -i s/=one/=two/ compose.yaml
check "  and a second release" old sb 1 compose up -d --wait
check "  with data" old sb 1 service exec shop_web sh -c 'echo rows >/data/rows'
check "  and saves it" old eval 'offsite_enable --schedule @yearly && eventually 120 offsite_is_idle'
before=$(container)
check "this version takes over" eval 'sb_kill 1 && start 1 && eventually 30 has "Level: $NEW_LEVEL" sb 1 info'
check "  and keeps the container" is "${before:?}" container

check "the file is refused" fails 'compose.yaml:7:5: services.web: "isolation" restricts' sb 1 compose up -d
check "  which changes nothing" is "$before" container
check "a rollback" sb 1 compose rollback
check "  gives the first release" is one release
check "  with its settings" has_settings
check "set-image" sb 1 stack set-image --force shop web=lab/box:two
check "  keeps them" has_settings
check "so does an update by flags" eval 'sb 1 service update -q --env-add A=b shop_web && has_settings'
check "the project goes down" sb 1 compose down -v
check "a restore" offsite restore --stack shop
check "  gives the second release" eventually 30 is two release
check "  with its data" is rows sb 1 service exec shop_web cat /data/rows
check "  and its settings" has_settings
check "the API only warns" has '"ID":.*Mine has no effect.*Isolation has no effect' post_service
lab_end
