#!/bin/bash
# A container at the engine's own socket keeps the engine from removing a project's bridge, on a worker.
# That blocks neither the project nor another one, and `health` names the bridge until it has gone.
# shellcheck disable=SC2016 source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

compose() { x 1 timeout 90 "$SWARMBOX" compose -p "$1" "${@:2}"; }
subnet_of() { api 1 network inspect -f '{{(index .IPAM.Config 0).Subnet}}' "$1"; }
id_of() { api "$1" network inspect -f '{{.Id}}' "$2"; }
web_of() { d 2 ps -aq -f "label=com.docker.swarm.service.name=$1_web"; }
# hold NETWORK ADDRESS: runs a container outside any service on host 2, at that address of the
# network.
hold() { d 2 run -d --stop-signal KILL --name holder --network "$1" --ip "$2" lab/box; }
# Succeeds if web and client, which run on different hosts, reach each other by name.
works() { compose "$1" exec -T client timeout 3 wget -qO- web/cgi-bin/who && compose "$1" exec -T web timeout 3 wget -qO- client/cgi-bin/who; }
is_named() { has "h2: its engine cannot remove the bridge of network $1: .*restart the engine" sb 1 health; }
restart_daemon() { sb_kill 2 TERM && start 2; }

mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'Y'
services:
  web: {image: lab/box, restart: always, stop_signal: SIGKILL, deploy: {placement: {constraints: [node.role==worker]}}}
  client: {image: lab/box, restart: always, stop_signal: SIGKILL, deploy: {placement: {constraints: [node.role==manager]}}}
networks: {default: {attachable: true}}
Y
check "a swarm" eval 'sb 1 init && join 2 --token "$(token 1 worker)" "$(address 1)"'
check "a project" compose shop up --wait
held=$(subnet_of shop_default)
check "a container holds its bridge" hold shop_default "${held%.*}.200"
check "after its end, another project starts at once" eval 'compose shop down && compose blog up --wait'
check "  in another subnet" not is "$held" subnet_of blog_default
check "health names the bridge" eventually 5 is_named shop_default
check "the project comes up again" compose shop up --wait
check "  and works" eventually 10 works shop
check "  in a network with one identity" is "$(id_of 1 shop_default)" id_of 2 shop_default
check "a user's container joins it by its name" eval 'api 2 run -d --stop-signal KILL --name guest --network shop_default lab/box &&
	eventually 10 api 2 exec guest timeout 3 wget -qO- client/cgi-bin/who'
web=$(web_of shop)
check "the daemon restarts" restart_daemon
check "  and names the bridge again" eventually 10 is_named shop_default
check "  while the project works" eventually 10 works shop
check "  and the container leaves by that name" eval 'api 2 network disconnect shop_default guest && api 2 rm -f guest'
check "the bridge goes after its container" eval 'd 2 rm -f holder && eventually 15 has "All is well" sb 1 health'
check "  from the engine" fails 'not found|No such' eval 'd 2 network inspect shop_default >/dev/null'
check "  and no task was replaced" is "$web" web_of shop
check "both projects end" eval 'compose shop down && compose blog down'

sed -i 's|attachable: true|ipam: {config: [{subnet: 172.28.0.0/24}]}|' compose.yaml
check "a project with its own subnet" compose shop up --wait
check "  whose bridge is held" eval 'hold shop_default 172.28.0.200 && compose shop down'
check "  keeps another project out of that subnet, with the reason" has 'cannot remove the bridge of shop_default' compose blog up --wait
check "  which ends" compose blog down
check "  and comes up again itself" compose shop up --wait
check "  works" eventually 10 works shop
check "  with one identity" is "$(id_of 1 shop_default)" id_of 2 shop_default
check "  and all is well" eventually 10 has "All is well" sb 1 health
web=$(web_of shop)
check "the daemon restarts" restart_daemon
check "  and the project works" eventually 10 works shop
check "the host boots, and nothing holds the bridge" eval '"$LAB" crash 2 && "$LAB" boot 2 && start 2'
check "  the project works" eventually 30 works shop
check "  in the same container" is "$web" web_of shop
check "a held bridge does not keep the node in the swarm" eval 'd 2 start holder && x 2 timeout 20 "$SWARMBOX" leave'
check "  which joins again" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and shares no bridge with its earlier containers" eventually 30 has 'earlier node still use a network' sb 1 service ps --no-trunc shop_web
check "  until they are gone" eval 'd 2 rm -f holder && eventually 60 works shop'
cd / || exit 1
lab_end
