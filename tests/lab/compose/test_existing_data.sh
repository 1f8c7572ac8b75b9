#!/bin/bash
# What Docker's Compose, or an earlier task, has stored is neither deleted, taken nor left unasked.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
pinned_find theirs docker-compose
lab_begin 2

# compose_on HOST ARG...: Docker's Compose, at that host's engine.
compose_on() { x "$1" env -C "$PWD" "PWD=$PWD" "${theirs:?}" --progress quiet "${@:2}"; }
rows_on() { d "$1" run --rm -v "$2:/data" lab/box cat /data/rows; }
is_listed() { sb 1 volume inspect "$1" | grep -q '"Empty": false'; }
needs_yes() { has "$1 needs confirmation" "${@:2}" && exits 1 "${@:2}" && is "" sb 1 service ls -q; }
with_volume() { project "$1" data:/data && echo "volumes: {data: {}}" >>compose.yml; }
swarm() { sb 1 init --advertise-addr "$(address 1)" && join 2 --token "$(token 1 worker)" "$(address 1)"; }

# ---- a volume of Docker's Compose on a worker ----

with_volume app
check "Compose stores rows on host 2" eval 'compose_on 2 run --rm -T app sh -c "echo theirs >/data/rows" && compose_on 2 down'
check "a swarm" swarm
check "  which knows that volume" eventually 30 is_listed app_data
check "Compose's down -v on host 1 spares it" eval 'compose_on 1 down -v && is theirs rows_on 2 app_data'
check "so does ours" has "app_data stays on h2" near down -v
check "  with its rows" is theirs rows_on 2 app_data
check "a first up needs a yes" needs_yes "taking over volume app_data from h2" near up -d
check "  and then has the rows" eval 'near up -d --wait --yes && is theirs inside "cat /data/rows"'
check "after down, it needs none" eval 'near down && near up -d --wait'
check "an archive" eval 'sb 1 volume export app_data >"$LAB_TMP/rows.tar"'
check "down -v deletes what the project has had" eval 'near down -v && is "" d 2 volume ls -q'

with_volume imported
check "an import to the worker" eval 'sb 1 volume import --node h2 imported_data <"$LAB_TMP/rows.tar"'
check "  needs no yes" eval 'near up -d --wait && is theirs inside "cat /data/rows"'
check "  and goes with down -v" eval 'near down -v && is "" d 2 volume ls -q'

# ---- volumes with names of their own, which others have created ----

project borrower mine:/data theirs:/theirs plain:/plain
echo "volumes: {mine: {name: mine}, theirs: {name: theirs}, plain: {name: plain}}" >>compose.yml
check "volumes of another project, and of none" eval 'd 1 volume create --label com.docker.compose.project=lender theirs && d 1 volume create plain'
check "a project uses them" eval 'near up -d --wait && inside "echo kept | tee /theirs/rows /plain/rows"'
check "destroy would leave them" has "plain.*no project has created it" near destroy --dry-run
check "down -v names their creator" has "theirs stays.*project lender has created it" near down -v
check "  and deletes only its own" eventually 10 is "plain theirs" eval 'd 1 volume ls -q | xargs'
check "  with their rows" eval 'is kept rows_on 1 theirs && is kept rows_on 1 plain'
check "volume rm deletes them" sb 1 volume rm theirs plain
check "a project creates them, and moves" eval 'near up -d --wait && inside "echo own >/data/rows" && near move h2'
check "  down -v then deletes them on both hosts" eval 'near down -v && eventually 10 is "" d 1 volume ls -q && is "" d 2 volume ls -q'

# ---- a folder of Docker's Compose on the manager ----

project notes ./data:/data
check "Compose stores rows in a checkout" eval 'compose_on 1 up -d && compose_on 1 exec -T app sh -c "echo notes >/data/rows" && compose_on 1 stop'
check "an up from elsewhere needs a yes" needs_yes "starting app without the data in $PWD/data" far up -d --untracked=skip
check "an up in that checkout has the rows" eval 'near up -d --wait && is notes inside "cat /data/rows"'
check "down" near down

# ---- a stack's anonymous volumes ----

mkdir "$LAB_TMP/stack" && cd "$LAB_TMP/stack" || exit 1
# release VERSION: the stack's file.
release() {
	echo "services:
  db: {image: lab/volume, command: sleep 9999, stop_signal: SIGKILL, environment: {V: $1}, volumes: [/data],
       deploy: {placement: {constraints: [node.hostname==h2]}}}" >stack.yml
}
deploy() { sb 1 stack deploy -q --resolve-image never -c "$PWD/stack.yml" "$1"; }
fill() { sb 1 service exec "$1_db" sh -c 'echo row >/data/rows && echo table >/image/tables'; }
has_data() { is "row table" eval "sb 1 service exec $1_db cat /data/rows /image/tables | xargs"; }
make_image() { d "$1" commit -c "VOLUME /image" "$(d "$1" create lab/box true)" lab/volume; }

check "an image with a VOLUME" eval 'make_image 1 && d 1 save lab/volume | d 2 load'
check "a stack stores data" eval 'release 1 && deploy new && fill new'
check "  and keeps it in an update" eval 'release 2 && deploy new && has_data new'
check "Docker's client deploys a stack" api 1 stack deploy --resolve-image never -c "$PWD/stack.yml" old
check "  which stores data" eventually 30 fill old
check "our deploy takes those volumes over" eval 'release 3 && deploy old && has_data old'
check "  and the same files change nothing" sb 1 stack diff --resolve-image never -c "$PWD/stack.yml" old
check "  and the next update keeps them" eval 'release 4 && deploy old && has_data old'
check "all is well" eventually 30 sb 1 health
lab_end
