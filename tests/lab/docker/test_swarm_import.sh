#!/bin/bash
# From Docker's own swarm mode to swarmbox, as docs/guides/from-docker-swarm.md says it.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
cd "$LAB_TMP" || exit 1
printf 'costs $5\n\377\0end' >site
echo word >key
cat >shop.yml <<'END'
version: "3.9"
services:
  web:
    image: lab/box
    environment: {PRICE: "$$5 'a' \"b\"\nc", ZIP: "010"}
    ports: ["8080:80", "81"]
    networks: [default, shared]
    secrets: [{source: key, uid: "7", mode: 0400}]
    configs: [site]
    extra_hosts: ["old:192.0.2.9"]
    ulimits: {nofile: {soft: 500, hard: 600}}
    healthcheck: {test: "true", interval: 1s}
    deploy:
      replicas: 2
      resources: {limits: {cpus: "0.5", memory: 64M}}
      update_config: {parallelism: 0, order: start-first, max_failure_ratio: 0.25}
  db:
    image: lab/box
    volumes: ["data:/data"]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.disk == big]}}
networks: {shared: {external: true}}
volumes: {data: {}}
secrets: {key: {file: key}}
configs: {site: {file: site}}
END
in_task() { d "$1" exec "$(d "$1" ps -q --filter "name=$2" | head -n 1)" "${@:3}"; }
replicas() { "$1" 1 service ls --format '{{.Name}} {{.Replicas}}' | sort | xargs; }
create() { d 1 service create -d --no-resolve-image "$@"; }

check "without swarm mode, an error" fails "does not manage Docker's swarm" sb 1 import-swarm move
check "and no folder" not test -e move
check "Docker's swarm" d 1 swarm init --advertise-addr "$(address 1)"
check "with a worker" d 2 swarm join --token "$(d 1 swarm join-token -q worker)" "$(address 1)"
check "with labels" d 1 node update --label-add disk=big --label-add "odd=it's \$(touch hit)" h2
check "a network" d 1 network create -d overlay --attachable --subnet 10.30.0.0/24 shared
check "a stack" d 1 stack deploy --resolve-image never -c shop.yml shop
check "a service in no stack" create --name cache --network shared --constraint node.hostname==h1 \
	--mount 'src={{.Service.Name}}.{{.Task.Slot}},dst=/c' lab/box
check "one in the host's network" create --name agent --mode global --network host lab/box sleep 1d
check "a job" create --name once --mode replicated-job --replicas 3 --max-concurrent 1 lab/box true
check "the database runs" eventually 90 has "shop_db 1/1" replicas d
check "and has data" in_task 2 shop_db sh -c 'echo kept >/data/file'
check "so has the cache" eventually 60 in_task 1 cache sh -c 'echo kept >/c/file'

check "import-swarm" has "slot 1 runs on h2" sb 1 import-swarm move
check "never overwrites a file" fails "name a new folder" sb 1 import-swarm move
check "its check finds the missing secret" fails "shop_key.secret is missing" sh move/plan.sh check
check "writes its files" is "imported.yml plan.sh shop.yml shop_site.config" sh -c 'LC_ALL=C ls move | xargs'
check "for their owner" is "" find move -perm /077
check "names the one setting that it loses" \
	is '# - once: not imported: {"Mode":{"ReplicatedJob":{"MaxConcurrent":1}}}' grep ': not imported' move/plan.sh

for i in 2 1; do check "host $i leaves" d $i swarm leave --force; done
for i in 2 1; do "$LAB" stop $i && "$LAB" start $i; done
check "init" sb 1 init --advertise-addr "$(address 1)"
check "join" join 2 --token "$(token 1 worker)" "$(address 1)"
plan() { x 1 env PATH="${SWARMBOX%/*}:$PATH" sh move/plan.sh; }
check "the plan stops at a missing secret" has "shop_key.secret" plan
check "before it deploys" is "" replicas sb
cp key move/shop_key.secret
check "the check is content" is "" sh move/plan.sh check
check "and then continues" plan || lab_end
check "all services run" eventually 90 is "imported_agent 2/2 imported_cache 1/1 \
imported_once 0/3 (3/3 completed) shop_db 1/1 shop_web 2/2" replicas sb
check "a label is only text" is "it's \$(touch hit)" sb 1 node inspect -f '{{.Spec.Labels.odd}}' h2
check "the data" is kept in_task 2 shop_db cat /data/file
check "also of the service with a new name" is kept in_task 1 imported_cache cat /c/file
check "the secret" is word in_task 1 shop_web cat /run/secrets/key
check "the config" has "$(md5sum <site | cut -c-32)" in_task 1 shop_web md5sum /site
check "the environment" is $'010 $5 \'a\' "b"\nc' in_task 1 shop_web sh -c 'echo "$ZIP $PRICE"'
check "the published port" eventually 20 x 2 curl -sf -m 2 http://127.0.0.1:8080/cgi-bin/who
check "the port that Docker chose" has '30000->81' sb 1 service ls
for name in db cache tasks.cache; do
	check "the name $name" eventually 20 in_task 1 shop_web timeout 3 wget -qO- "http://$name/cgi-bin/who"
done
check "--prune" sb 1 stack deploy --prune -c move/shop.yml shop
check "keeps what the plan has created" sb 1 secret inspect shop_key
check "the user's own file still deploys" sb 1 stack deploy -c shop.yml shop
lab_end
