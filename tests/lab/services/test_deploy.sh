#!/bin/bash
# A complete stack on three hosts: secrets, configs, health checks, depends_on, volumes and two
# networks. It is deployed, changed, compared, pruned and removed, and deployed while leaders fail.
. "$(dirname "$0")/../lib.sh"
lab_begin 3

files=$LAB_TMP/shop
mkdir "$files"
echo key-1 >"$files/key.txt"
echo site-1 >"$files/site.conf"
# write_stack LABEL: the file, in which each service has this label.
write_stack() {
	cat >"$files/shop.yml" <<Y
x-common: &common
  image: lab/box
  labels: {version: "$1"}
services:
  web:
    <<: *common
    depends_on: {db: {condition: service_healthy}, prepare: {condition: service_completed_successfully}}
    networks: [front, back]
    secrets: [key]
    configs: [{source: site, target: /etc/site.conf}]
    deploy: {replicas: 3}
  db:
    <<: *common
    networks: [back]
    volumes: ["data:/data"]
    healthcheck: {test: [CMD, test, -e, /data/ready], interval: 500ms, start_period: 60s, start_interval: 500ms}
    deploy: {placement: {constraints: [node.hostname == $(x 2 hostname)]}}
  prepare:
    <<: *common
    networks: [back]
    command: [sh, -c, "sleep 1"]
    deploy: {restart_policy: {condition: on-failure}}
secrets: {key: {file: ./key.txt}}
configs: {site: {file: ./site.conf}}
networks: {front: {}, back: {}}
volumes: {data: {}}
Y
}
deploy() { sb "${1:-1}" stack deploy --detach -c "$files/shop.yml" shop; }
tasks() { for i in 1 2 3; do d "$i" ps -q --filter "name=$1" || exit; done | wc -l; }
# versions: the labels that the stack's services have, each once.
versions() {
	sb "$1" service inspect --format '{{index .Spec.TaskTemplate.ContainerSpec.Labels "version"}}' \
		shop_web shop_db shop_prepare | sort -u | tr '\n' ' '
}
all_read() {
	for i in 1 2 3; do
		for c in $(d "$i" ps -q --filter name=shop_web); do d "$i" exec "$c" cat "$1"; done
	done | sort -u
}

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "of three managers" join 2 --token "$(token 1 manager)" "$(address 1)"
check "on three hosts" join 3 --token "$(token 1 manager)" "$(address 1)"

echo "-- the start's order"
write_stack 1
check "the stack is deployed" deploy
check "its web waits" eventually 5 has 'service shop_(db|prepare) (is not healthy|has not completed) yet' \
	sb 1 service ps --no-trunc shop_web
check "while the database starts" eventually 20 is 1 tasks shop_db
check "and does not run" is 0 tasks shop_web
check "the database becomes healthy" d 2 exec "$(d 2 ps -q --filter name=shop_db)" touch /data/ready
check "now web runs" eventually 20 is 3 tasks shop_web

echo "-- changes"
check "diff finds nothing" is "" sb 1 stack diff -c "$files/shop.yml" shop
check "and a deploy keeps everything" is Keeping eval 'sb 1 stack deploy -d -c "$files/shop.yml" shop 2>/dev/null | cut -d" " -f1 | uniq'
echo key-2 >"$files/key.txt"
echo site-2 >"$files/site.conf"
check "diff finds the new content" has 'config shop_site' sb 1 stack diff -c "$files/shop.yml" shop
check "also a secret's" has 'secret shop_key' sb 1 stack diff -c "$files/shop.yml" shop
check "it is deployed" has "Updating secret shop_key" sb 1 stack deploy -q -c "$files/shop.yml" shop
check "all tasks have the new secret" is key-2 all_read /run/secrets/key
check "and the new config" is site-2 all_read /etc/site.conf
check "only one of each is listed" eventually 20 is "1 1" x 1 sh -c \
	"echo \$($SWARMBOX secret ls -q | wc -l) \$($SWARMBOX config ls -q | wc -l)"

echo "-- configs that do not fit into one log entry"
# deploy_large LETTER [KEY]: three configs of 1,000,000 such letters, and another key in `deploy`.
deploy_large() {
	head -c 1000000 /dev/zero | tr '\0' "$1" >"$files/large"
	echo "{services: {web: {image: lab/box, configs: [a, b, c], deploy: {replicas: 0, ${2:-}}}},
	configs: {a: {file: large}, b: {file: large}, c: {file: large}}}" >"$files/large.yml"
	sb 2 stack deploy -d --resolve-image never -c "$files/large.yml" large
}
check "a refused deploy" fails 'service large_web' deploy_large a 'placement: {constraints: [wrong]}'
check "creates no config" is "" sb 1 config ls -q --filter name=large
check "they are created" deploy_large a
check "and replaced" deploy_large b
check "with all their content" is "" sb 3 stack diff --resolve-image never -c "$files/large.yml" large
check "and removed" sb 1 stack rm large

echo "-- a leader that fails in the middle"
mixed=0 old=0 new=0 last=1
for n in 2 3 4 5 6 7; do
	write_stack $n
	leader=$(sb 1 node ls --format '{{.Hostname}} {{.ManagerStatus}}' | awk '/Leader/ {print $1}')
	for i in 1 2 3; do [ "$(x $i hostname)" = "$leader" ] && break; done
	other=$((i % 3 + 1))
	# Another manager repeats the request; the client of the leader itself gives up.
	deploy $((n % 2 ? other : i)) >/dev/null 2>&1 &
	sleep "0.0$n"
	sb_kill $i >/dev/null
	wait $!
	check "the killed leader starts" start $i
	eventually 20 sb $i service ls >/dev/null
	seen=$(versions $other)
	case $seen in
	"$n ") new=$((new + 1)) ;;
	"$last ") old=$((old + 1)) ;;
	*) mixed=$((mixed + 1)) ; echo "deploy $n: versions $seen" ;;
	esac
	last=${seen% }
done
check "leaves no mixture (old stack: $old times, new: $new)" test $mixed = 0

echo "-- the end"
sed -i '/^  prepare:/,/^secrets:/{/^secrets:/!d}; s/, prepare: {condition: service_completed_successfully}//' "$files/shop.yml"
check "a service that is no longer in the file is pruned" has 'Removing service shop_prepare' \
	sb 1 stack deploy -q --prune -c "$files/shop.yml" shop
check "the stack is removed" sb 1 stack rm shop
check "no container is left" eventually 20 is 0 tasks shop
check "so that a deploy right after it works" deploy
check "it goes again" sb 1 stack rm shop
lab_end
