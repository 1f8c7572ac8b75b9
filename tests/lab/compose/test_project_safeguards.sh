#!/bin/bash
# What keeps a project from harm: closed networks, the terminal's filter, docker-compose with two
# addresses, and folders whose hosts leave and join.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2

mkdir -p "$LAB_TMP/p/cli-plugins" && cd "$LAB_TMP/p" || exit 1
cat >compose.yaml <<'Y'
x-box: &box {image: lab/box, stop_signal: SIGKILL, deploy: {placement: {constraints: [node.hostname==h1]}}}
services:
  db: {<<: *box, networks: [shut], volumes: ["rows:/rows", /cache]}
  app:
    <<: *box
    networks: [shut, open, default]
    depends_on: [db]
    pre_start: [{command: "ping -c 1 db"}]
    environment: {V: "${V:-1}"}
    labels: {V: "${V:-1}"}
    command: [sh, -c, 'printf "\033[31ma\033]0;T\007\033[2Jb\n"; exec sleep 1000']
networks: {shut: {attachable: "${OPEN:-false}"}, open: {attachable: true}}
volumes: {rows: {}}
Y
c() { x 1 timeout $((40 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
swarm() { sb 1 init --advertise-addr "$(address 1)" && join 2 --token "$(token 1 worker)" "$(address 1)"; }
enter() { api "$1" run --rm --network "p_$2" lab/box ping -c 1 app; }

check "a swarm" swarm
OPEN=true check "a project" c up -d
OPEN=true check "  with data" c exec -T db sh -c 'echo 1 >/rows/f; echo 2 >/cache/f'
OPEN=true check "  an ended one-off" c run -T db true
check "  and an open network" enter 2 shut
check "an up of one service cannot close it" has 'p_shut stays attachable, because p_app' c up -d db --yes
check "the next up" c up -d --yes
for host in 1 2; do
	check "  closes it on host $host" has 'not manually attachable' enter $host shut
done
check "  but not the others" eval 'enter 2 open && enter 1 default'
check "  and keeps the data" is $'1\n2' c exec -T db cat /rows/f /cache/f
containers=$(d 1 ps -q)
check "run enters the closed network" c run -T --rm db ping -c 1 app
check "another up" c up -d
check "  replaces nothing" is "$containers" d 1 ps -q
echo 'networks: {open: {attachable: false}}' >compose.override.yaml
check "a container in an open network" api 2 run -d --name guest --network p_open lab/box
check "  is named, as it keeps that open" has 'in use by container guest on node h2' c up -d
check "  until it goes" api 2 rm -f guest
check "a network closes with --remove-orphans, too" eval 'c run -T app true && c up -d --remove-orphans &&
	has "not manually attachable" enter 2 open'
check "a deploy opens it again" eval 'mv compose.override.yaml closed.yaml && c up -d'
check "  a rollback says that it stays so" has 'p_open keeps .* stays attachable.*compose up' c rollback
check "  and its advice closes it" eval 'mv closed.yaml compose.override.yaml && c up -d &&
	has "not manually attachable" enter 2 open'

shown() { x 1 python3 "$LAB_TREE/tests/lab/on_terminal.py" "$SWARMBOX" "$@" | cat -v; }
check "logs on a terminal keep only colours" has '\^\[\[31ma\?]0;T\?b\^\[\[0m$' shown compose logs app
check "  in a pipe, all" has $'a\e]0;T\a\e\\[2Jb$' c logs app
printf 'V="a\033[2Jb"\n' >.env
check "a label in a dry run" has 'V.*ab' shown compose --dry-run up -d
rm .env
split=(sh -c 'printf "a\033["; sleep 0.2; printf "2Jb\303"; sleep 0.2; printf "\244\n"')
for way in 'compose exec' 'compose run --rm' 'service exec'; do
	read -ra words <<<"$way"
	[ "$way" = 'service exec' ] && app=p_db || app=db
	check "$way with a terminal passes all" has 'a\^\[\[2JbM-CM-\$' shown "${words[@]}" "$app" "${split[@]}"
	check "  without one, only text" has 'abM-CM-\$' shown "${words[@]}" --tty=false "$app" "${split[@]}"
done
check "progress is still redrawn" has '\^\[\[\?7l.*\^M\^\[\[J' shown service update --force p_app
check "  and so is top" has '\^\[\[H\^\[\[K\^\[\[1mswarmbox' eval 'x 1 python3 "$LAB_TREE/tests/lab/on_terminal.py" \
	sh -c "\"$SWARMBOX\" top </dev/stdout & until grep -q swarmbox top; do sleep 0.1; done; kill \$!" >top; cat -v top'

ln -s "$SWARMBOX" cli-plugins/docker-compose
run_of() { echo "unix:///proc/$("$LAB" pid "$1")/root/run"; }
# at_engine HOST ARG...: `docker compose` for that host's engine, while SWARMBOX_HOST names the manager.
at_engine() {
	SWARMBOX_HOST=$(run_of 1)/swarmbox/docker.sock DOCKER_HOST=$(run_of "$1")/docker.sock DOCKER_CONFIG=$PWD \
		docker compose -f compose.yaml -p p "${@:2}"
}
containers=$(d 1 ps -q)
for way in 'down -v' 'rm -sf' 'up -d --remove-orphans' 'create --remove-orphans' 'run -T --remove-orphans db true' \
	'up -dV' 'scale db=0' rollback; do
	read -ra words <<<"$way"
	check "docker compose $way for another host" fails 'do not lead to the same host' at_engine 2 "${words[@]}"
done
COMPOSE_REMOVE_ORPHANS=1 check "  also by a variable" fails 'do not lead to the same host' at_engine 2 up -d
check "  and all still runs" is "$containers" d 1 ps -q
check "  a plain up passes" at_engine 2 up -d
check "an empty SWARMBOX_HOST overrides nothing" fails unix:///run/none \
	x 2 env SWARMBOX_HOST= DOCKER_HOST=unix:///run/none cli-plugins/docker-compose down
check "for the manager's own engine" at_engine 1 down -v
check "  it removes the project" is '' sb 1 service ls -q

# Each host has its own /var/lib/docker.
TOP=/var/lib/docker/projects
echo 'services: {db: {image: lab/box, stop_signal: SIGKILL, restart: always, volumes: ["./data:/d"]}}' >folder.yaml
project() { x "$1" sh -c "mkdir -p $TOP/$2/data && cp folder.yaml $TOP/$2/compose.yaml && echo $3 >$TOP/$2/data/rows"; }
at() { x "$1" env -C "$TOP/$2" PWD="$TOP/$2" timeout $((40 + PATIENCE_S)) "$SWARMBOX" compose "${@:3}"; }
rows() { at 1 "$1" exec -T db cat /d/rows; }
leave() { sb 2 leave --force && sb 1 leave --force; }

check "a project with a folder" eval 'project 1 shop old && at 1 shop up -d'
check "  moves to the worker" sb 1 volume move $TOP/shop/data h2
check "  and changes there" eventually 10 at 1 shop exec -T db sh -c 'echo new >/d/rows'
check "the worker leaves" sb 2 leave
check "  and only the marks stay" eventually 5 is folders x 2 ls -A /var/lib/swarmbox
check "  it joins again" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and serves its data" eventually 30 is new rows shop
check "both hosts leave" leave
check "the worker becomes a swarm" sb 2 init --advertise-addr "$(address 2)"
for app in blog wiki; do
	check "  with the project $app" eval 'project 2 $app there && at 2 $app up -d'
done
check "  and leaves" sb 2 leave --force
check "a new swarm of both" swarm
check "  finds the folders" eventually 10 has "wiki/data.*h2" sb 1 volume ls
check "  and takes the newer of two" eval 'at 1 shop up -d && is new rows shop'
for app in blog wiki; do
	project 1 $app here
	check "a mark does not displace unrelated files" fails 'has files here, but h2' at 1 $app up -d
done
check "  the user chooses these" eval 'sb 1 volume forget $TOP/blog/data --node h2 && at 1 blog up -d && is here rows blog'
check "  or those" eval 'x 1 mv $TOP/wiki/data $TOP/wiki/aside && at 1 wiki up -d && is there rows wiki'
check "one path in two swarms" eval 'project 1 mail here && at 1 mail up -d && sb 2 leave &&
	sb 2 init --advertise-addr "$(address 2)" && project 2 mail there && at 2 mail up -d && sb 2 leave --force'
check "  the host with the newer mark joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  health asks which one counts" eventually 10 has "mail/data.*--keep" sb 1 health
check "  and the service stays on its data" is here rows mail
check "  also after the answer" eval 'sb 1 volume forget $TOP/mail/data --keep h1 &&
	at 1 mail up -d --force-recreate && is here rows mail'
cd / || exit 1
lab_end
