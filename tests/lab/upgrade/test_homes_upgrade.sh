#!/bin/bash
# The upgrade from 0.8 stores each project's home, and replaces no container: also for a project that is split,
# failed over or moving. Then six projects from a laptop, deployed at the same time, spread over the three hosts.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/laptop.sh
. "$LAB_TREE/tests/lab/laptop.sh"
# shellcheck source=tests/lab/fill.sh
. "$LAB_TREE/tests/lab/fill.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox")
[ -x "$OLD" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
lab_begin 3
mkdir "$LAB_TMP/shop" && cd "$LAB_TMP/shop" || exit 1

old() { SWARMBOX=$OLD "$@"; }
# project NAME ARG...: `compose` with the file NAME.yaml.
project() { sb 1 compose -p "$1" -f "$1.yaml" "${@:2}"; }
runs() { sb 1 stack ps -f desired-state=running --format '{{.CurrentState}} {{.Node}}' "$1" | awk '$1 == "Running" { print $NF }' | sort | xargs; }
containers() { for i in 1 2 3; do d "$i" ps -q | sort; done; }
home() { sb 1 service inspect --pretty "$1_web" | grep -oP 'Project home:\s\Kh.'; }
homes() { for name in plain split failed moving; do home "$name"; done | xargs; }
health() { sb 1 health 2>&1 || [ $? -le 2 ]; }
peer() { sb 1 service ps -f desired-state=running --format '{{.VolumeCopy}}' failed_db | grep -oP '^on \Kh.'; }
moves() { rest 1 GET /swarm/projects/moving/move; }

BOX='image: lab/box, stop_grace_period: 1s'
echo "services: {web: {$BOX}, jobs: {$BOX}}" >plain.yaml
echo "{services: {web: {$BOX}, db: {$BOX, volumes: ['d:/d']}}, volumes: {d: {}}}" | tee split.yaml moving.yaml >failed.yaml
sed -i 's/db: {/&deploy: {labels: {swarmbox.copy: 2s, swarmbox.copy.wait: 3s}}, /' failed.yaml

check "the last release" old sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "  h$i joins" old join "$i" --token "$(old token 1 worker)" "$(address 1)"; done
check "  both are ready" eventually 20 is 3 eval 'old sb 1 node ls | grep -c " Ready "'
check "a project with a copy" old project failed up -d --wait --home h3
check "  which becomes whole" eventually 30 old peer
peer=$(old peer)
"$LAB" crash 3
check "  fails over" eventually 60 is "$peer $peer" old runs failed
"$LAB" boot 3
check "  and its old host returns" old sb 3 worker --foreground=false
check "  as a ready node" eventually 30 has "h3 +Ready" old sb 1 node ls
check "a project without data" old project plain up -d --wait --home h3
check "a project with data" old project split up -d --wait --home h2
echo "{services: {web: {$BOX}, db: {$BOX, volumes: ['d:/d']}, files: {$BOX, volumes: ['./files:/f']}}, volumes: {d: {}}}" >split.yaml
mkdir files && echo hello >files/index
check "  is split by a folder of the manager" old project split up -d --wait
check "  so that it runs on two hosts" eventually 20 is "h1 h2 h2" old runs split
check "another project with data" old project moving up -d --wait --home h2
check "  cannot copy to h3 for now" x 2 "$WIRE_TABLES" -A OUTPUT -d "$(bare_address 3)" -p tcp -j DROP
check "  in either direction" x 2 "$WIRE_TABLES" -A INPUT -s "$(bare_address 3)" -p tcp -j DROP
check "  and begins to move there" rest 1 POST '/swarm/projects/moving/move?node=h3'
check "  which takes its time" always 3 has '"moving"' moves
before=$(containers)

sb_kill 1
check "this version" start 1
check "  raises the level" eventually 30 has "Level: $NEW_LEVEL" sb 1 info
check "  keeps the homes" eventually 20 is "h3 h2 $peer h3" homes
check "  replaces no container" always 10 is "$before" containers
check "  and still reports the split" has "split_files runs on h1, apart from its project on h2" health
check "the move can go on" x 2 sh -c "$WIRE_TABLES -D OUTPUT -d $(bare_address 3) -p tcp -j DROP &&
	$WIRE_TABLES -D INPUT -s $(bare_address 3) -p tcp -j DROP"
check "  and ends" eventually 120 has '"moved"' moves
check "  on its target" eventually 20 is "h3 h3" runs moving
check "a command of 0.8 deploys a new project" eval 'cp plain.yaml late.yaml && old project late up -d --wait --home h2'
check "  and again" old project late up -d --wait --force-recreate
check "  on its home" is "h2 h2" runs late
for name in plain split failed moving late; do check "project $name goes" sb 1 compose -p "$name" down; done
check "the upgrade has stored a home, which outlasts down" has '"From":"h2"' rest 1 POST '/swarm/projects/split/move?node=h1&try=1'

echo "services: {web: {$BOX, volumes: ['./uploads:/uploads']}}" >compose.yaml
deploy_six() {
	local n pids=() status=0
	for n in 1 2 3 4 5 6; do
		laptop 2 -p "p$n" up -d --wait &
		pids+=($!)
	done
	for n in "${pids[@]}"; do wait "$n" || status=1; done
	return "$status"
}
check "a laptop reaches the swarm" laptop_connect
check "  and deploys six projects with a folder at the same time" deploy_six
check "  two on each host" is "h1 h1 h2 h2 h3 h3" eval 'for n in 1 2 3 4 5 6; do runs p$n; done | sort | xargs'
lab_end
