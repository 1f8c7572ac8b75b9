#!/bin/bash
# An etcd of three members, each with a slot's volume, is whole again after one host was off for five
# minutes. A member that started on an empty volume meanwhile would never be accepted.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
if ! command -v etcd etcdctl >/dev/null; then
	unavailable "etcd loses a host for five minutes" "needs etcd-server and etcd-client"
	lab_end
fi
lab_begin 3

cat >"$LAB_TMP/compose.yml" <<'EOF'
services:
  etcd:
    image: lab/box
    hostname: "etcd{{.Task.Slot}}"
    ports: ["2379:2379"]
    environment:
      ETCD_NAME: "etcd{{.Task.Slot}}"
      ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://etcd{{.Task.Slot}}:2380"
      ETCD_ADVERTISE_CLIENT_URLS: "http://etcd{{.Task.Slot}}:2379"
      ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    command: /usr/bin/etcd --data-dir /data/etcd
    volumes:
      - /usr:/usr:ro
      - /lib:/lib:ro
      - /lib64:/lib64:ro
      - {type: volume, source: data, target: /data, volume: {slot: true}}
    deploy: {replicas: 3}
volumes: {data: {}}
EOF
# member SLOT ARG...: etcdctl in that member's container.
member() { sb 1 service exec "kv_etcd.$1" /usr/bin/env ETCDCTL_API=3 /usr/bin/etcdctl "${@:2}"; }
slot_on() {
	sb 1 service ps -f desired-state=running --format '{{.Node}} {{.Name}}' kv_etcd |
		sed -n "s/^h$1 kv_etcd\.//p"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "worker $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "three nodes" eventually 10 is 3 eval "sb 1 node ls | grep -c Ready"
check "deploy" sb 1 stack deploy --detach=false -c "$LAB_TMP/compose.yml" kv
check "a key" eventually 60 member 1 put before 1
lost=$(slot_on 3) stays=$(slot_on 1)
"$LAB" crash 3
off_at=$EPOCHSECONDS
check "two members continue" eventually 30 member "$stays" put meanwhile 2
check "the third waits for its host" eventually 30 has "volume is on h3" sb 1 service ps --no-trunc kv_etcd
sleep $((off_at + 300 - EPOCHSECONDS))
check "also after five minutes" has "volume is on h3" sb 1 health
"$LAB" boot 3 && start 3
check "it returns there" eventually 60 is "$lost" slot_on 3
for key in before:1 meanwhile:2; do
	check "it has the key ${key%:*}" eventually 60 \
		is "${key#*:}" member "$lost" get --consistency=s --print-value-only "${key%:*}"
done
check "all three are healthy" eventually 60 member 1 endpoint health --cluster
check "all is well" eventually 30 has "^All is well" sb 1 health
lab_end
