#!/bin/bash
# A project stays on one of three hosts, and projects spread. What a drain, an outage and the ways out do
# to it, and what the commands say. h1 is the manager.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 3
# shellcheck source=tests/lab/compose/everyday.sh
. "$LAB_TREE/tests/lab/compose/everyday.sh"
cd "$LAB_TMP/everyday" || exit 1
STATELESS=(five_{proxy,app,jobs,cache})

# copy_of_five N ARG...: runs compose on five.yaml under the project name pN, with a port of its
# own.
copy_of_five() { PORT=$((8200 + $1)) sb 1 compose -p "p$1" -f five.yaml "${@:2}"; }
with_data() { ours five -f data.yaml "$@"; }
serves() { is 'jobs cache db' get "$IP:8120/cgi-bin/a"; }
containers() { for i in 1 2 3; do d "$i" ps -q; done; }
availability() { sb 1 node update --availability "$@"; }
has_state() { has "$1 +$2" sb 1 node ls; }
# runs PROJECT: prints "COUNT HOST" for each host with its tasks.
runs() { sb 1 stack ps -f desired-state=running --format '{{.CurrentState}} {{.Node}}' "$1" | awk '$1 == "Running" { print $NF }' | sort | uniq -c | xargs; }
worker_besides() { if [ "$1" = h2 ]; then echo 3; else echo 2; fi; }
# saying STATUS CMD...: checks that CMD exits with STATUS, and keeps its output for the function
# `said`.
saying() { exits "$@" >said 2>&1 || { cat said && false; }; }
said() { has "$1" cat said; }
pretty() { sb 1 service inspect --pretty "$1"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "  h$i joins" eval 'join $i --token $(token 1 worker) $(address 1) && eventually 10 has_state h$i Ready'; done

# ---- a project without settings that depend on the host ----

check "five single services" saying 0 ours five up -d --wait
check "  share one host" has '^5 h.$' runs five
home=$(hosts_of_project five)
check "  which up names" said "^five lives on $home: .*To use further hosts"
check "  once" not has "lives on" ours five up -d
check "  and so does inspect" has "Project home:\s$home" pretty five_app
check "  they serve" eventually 10 serves

other=$(worker_besides "$home")
"$LAB" cut "$other"
serves_until_down() { until has_state "h$other" Down >/dev/null; do serves && [ "$SECONDS" -lt "$1" ] || return; done; }
check "another worker is cut off, and no request fails" serves_until_down $((SECONDS + 30 + PATIENCE_S))
check "  nor afterwards" always 3 serves
"$LAB" heal "$other"
check "  it returns" eventually 30 has_state "h$other" Ready

for n in 2 3 4 5 6; do check "project $n shares a host, too" eval 'copy_of_five $n up -d --wait && has "^5 h.\$" runs p$n'; done
check "  each host has two projects" is '10 10 10' eval 'for i in 1 2 3; do running $i; done | xargs'
check "three replicas" copy_of_five 2 up -d --wait --scale app=3
check "  use all hosts" is 'h1 h2 h3' eval 'sb 1 service ps -f desired-state=running --format "{{.Node}}" p2_app | sort | xargs'
check "  with one again, the project shares a host" eval 'copy_of_five 2 up -d --wait && eventually 10 has "^5 h.\$" runs p2'
for n in 2 3 4 5 6; do check "project $n goes" copy_of_five "$n" down; done

check "a drain of its host" availability drain --wait "$home"
check "  moves the project whole" has "^5 h[^${home#h}]\$" runs five
check "  and it serves" eventually 10 serves
check "the host returns" availability active "$home"
before=$(containers) home=$(hosts_of_project five)
check "  a rebalance" sb 1 service rebalance -q "${STATELESS[@]}" five_db
check "  leaves the project where it is" is "$before" containers

# ---- with data ----

echo '{services: {db: {volumes: ["rows:/rows"]}}, volumes: {rows: {}}}' >data.yaml
check "the database gets a volume" with_data up -d --wait
check "  on the project's host" is "5 $home" runs five
check "  and a row" sb 1 service exec five_db sh -c 'echo tea >/rows/orders'
check "a drain" saying 2 availability drain --wait "$home"
check "  names what stops" said "^stops: five_db .*five_rows"
check "  and the project's way out" said "project five: its data is on $home.*compose -p five move"
check "  the others go on together" has "^4 h[^${home#h}]\$" runs five
check "the host returns" eval 'availability active $home && eventually 30 serves'
check "  inspect names the home" has "Project home:\s$home \(five_db has its data there" pretty five_app
check "  a rebalance" sb 1 service rebalance -q "${STATELESS[@]}"
check "  brings all home" eventually 10 is "5 $home" runs five

lost=$(worker_besides "$home")
check "a dry run of its move" has "Volumes: five_rows" with_data move "h$lost" --dry-run
check "  moves nothing" is "5 $home" runs five
check "the project moves to a worker" saying 0 sb 1 compose -p five move "h$lost"
check "  and says so" said "^five: is on h$lost"
check "  with all services" is "5 h$lost" runs five
sed -i 's/db: {/&deploy: {labels: {swarmbox.copy: 2s, swarmbox.copy.wait: 3s}}, /' data.yaml
peer() { sb 1 service ps -f desired-state=running --format '{{.VolumeCopy}}' five_db | grep -oP '^on \Kh.'; }
check "it gets a copy" saying 0 with_data up -d --wait
check "  which up names, with its size" said "^Copying to h. from now on: five_rows \([0-9.]+k?B\)"
check "  and which becomes whole" eval 'eventually 30 peer && eventually 10 serves'
check "  on a peer whose room is known" eventually 15 has PeerFreeBytes \
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/projects/five/copy
home=$(peer)
"$LAB" crash "$lost"
check "its host is lost, and the project serves again" eventually 30 serves
check "  whole, on the copy's host" eventually 10 is "5 $home" runs five
check "  with its row" is tea sb 1 service exec five_db cat /rows/orders
before=$(ours five ps -q)
check "the host returns" eval '"$LAB" boot $lost && sb $lost worker --foreground=false && eventually 30 has_state h$lost Ready'
check "  and nothing moves" always 3 is "$before" ours five ps -q
check "  down" eval 'sb 1 volume forget five_rows --warnings && with_data down -v'

# ---- a setting that depends on the host ----

NEED='extra_hosts: dockerhost:172.17.0.1'
echo '  free: {image: lab/box}' >>dockerhost.yaml
check "h1 has other work" sb 1 service create -q --name work --constraint node.hostname==h1 lab/box
check "a project that needs its host" saying 0 ours dockerhost up -d --wait
check "  lives on the manager" is '2 h1' runs dockerhost
check "  as up says" said "^dockerhost lives on h1: you have deployed to it, and dockerhost_app needs its host for .$NEED"
check "  inspect names the key" has "$NEED" pretty dockerhost_app
check "the other work ends" sb 1 service rm work
check "a drain" saying 2 availability drain --wait h1
check "  names the key" said "dockerhost_app .*$NEED"
check "  and the way out" said --move-volumes
check "  so does health" eventually 30 has "dockerhost_app.*$NEED.*compose -p dockerhost move" sb 1 health
check "  only the other service goes on" has '^1 h[23]$' runs dockerhost
home=$(hosts_of_project dockerhost)
check "--move-volumes" saying 0 availability drain --move-volumes h1
check "  names the need that it lifts" said "dockerhost_app.*$NEED"
check "  and the service joins its project" is "2 $home" runs dockerhost
check "h1 returns" availability active h1
check "  and all is well" eventually 30 sb 1 health

"$LAB" crash "${home#h}"
check "the new host is lost, and the service waits for it" eventually 30 has "dockerhost_app.*$home.*$NEED" sb 1 health
check "  while the other goes on" eventually 30 has "^1 h[^${home#h}]\$" runs dockerhost
check "node rm" saying 0 sb 1 node rm "$home"
check "  names the need that it lifts" said "dockerhost_app.*$NEED"
check "  and the project runs whole" eventually 30 has "^2 h[^${home#h}]\$" runs dockerhost
check "  all is well" eventually 30 sb 1 health
lab_end
