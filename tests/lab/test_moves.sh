#!/bin/bash
# Tasks move when they should, and only then: rebalancing, volumes of a slot, a drain, a daemon that
# hangs, a host without power.
. "$(dirname "$0")/lib.sh"
lab_begin 2

of() { running "$1" --filter "label=com.docker.swarm.service.name=$2"; }
spread() { echo "$(of 1 "$1") $(of 2 "$1")"; }
state() { sb 1 node inspect -f '{{.Status.State}}' h2; }
starts() { d 1 exec "$(d 1 ps -q --filter "name=shop_db.$1")" cat /data/starts; }
cat >"$LAB_TMP/shop.yml" <<'END'
services:
  web: {image: lab/box, deploy: {replicas: 2}}
  db:
    image: lab/box
    command: sh -c 'printf $$SLOT >>/data/starts; exec sleep 1000'
    environment: {SLOT: "{{.Task.Slot}}"}
    volumes: [{type: volume, source: data, target: /data, volume: {slot: true}}]
    deploy: {replicas: 2, update_config: {parallelism: 0}}
volumes: {data: {}}
END

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a stack on one host" sb 1 stack deploy --detach=false -c "$LAB_TMP/shop.yml" shop
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "and is ready" eventually 20 is ready state
check "tasks with volumes are replaced" sb 1 service update --detach --force shop_db
check "slot 1 finds its own data" eventually 30 is 11 starts 1
check "slot 2, too" eventually 30 is 22 starts 2

check "rebalancing moves one task" has "1 task moved" sb 1 service rebalance shop_web
check "to the new host" is "1 1" spread shop_web
check "a drain waits" has "runs on h1" sb 1 node update --availability drain --wait h2
check "until the task has moved" is "2 0" spread shop_web
check "automatic rebalancing" sb 1 service update --detach --rebalance 60 shop_web
check "the node is active again" sb 1 node update --availability active h2
check "and gets its task back" eventually 30 is "1 1" spread shop_web

d 1 tag lab/box lab/own
check "a task on the worker, with the manager's image" sb 1 service create -q --name kept \
	--copy-every 1s --label swarmbox.copy.wait=1s --mount source=kept,target=/data,volume-slot \
	--hostname '{{.Node.Hostname}}' lab/own sh -c 'hostname >>/data/hosts; exec sleep 1000'
check "its volume is copied" eventually 30 has "on h1" sb 1 service ps kept

sb_signal 2 STOP "$DAEMON"
check "a host whose daemon gets no CPU is not down" always 5 is ready state
sb_signal 2 CONT "$DAEMON"
"$LAB" crash 2
check "a host without power is down" eventually 12 is down state
check "and its task is replaced" eventually 30 is 2 of 1 shop_web
check "the volume has survived" eventually 30 is "h2 h1" \
	sb 1 service exec kept sh -c 'echo $(cat /data/hosts)'
lab_end
