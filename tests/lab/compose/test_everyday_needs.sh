#!/bin/bash
# Compose files (everyday/) that rely on their host, or on their neighbours, give their clients the same as
# under Docker's Compose: after a join, a drain and the host's return; at a first `up` beside an emptier
# host; and after their data has moved. ONLY names the projects to run, instead of all.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
pinned_find TRAEFIK traefik
lab_begin 2
# shellcheck source=tests/lab/compose/everyday.sh
. "$LAB_TREE/tests/lab/compose/everyday.sh"
export TRAEFIK
OF_HOST='hostport dockerhost syslog exporter fixed hostsocket gelf hostdns processes'
MOVABLE='nested library sockets logs ipc backup readers bindvolume healer five shm within ripper jukebox traefik'
read -ra PROJECTS <<<"${ONLY:-$OF_HOST $MOVABLE}"

is_chosen() { [[ " ${PROJECTS[*]} " == *" $1 "* ]]; }
availability() { sb 1 node update --availability "$@"; }

# ---- the hosts ----

# Gives a host its own /srv, /var/log and /dev/shm, which the lab's hosts otherwise share. Both
# hosts get the mount points, but only h1 later receives files and programs.
own_folders() {
	local path own
	for path in /srv /var/log /dev/shm; do
		own=$("$LAB" dir "$1")/own-${path##*/}
		mkdir "$own" && x "$1" mount --bind "$own" "$path" || return
	done
	x "$1" sh -c 'hostname >/srv/name && mkdir /srv/photos /srv/db /var/log/proxy'
}
furnish_host() {
	x 1 sh -ec 'cd /srv && mkdir -p media/tv media/films papers/inbox music/new www /run/mysqld
		for file in media/films/film photos/photo db/rows papers/letter music/song www/index.html; do echo $file >$file; done
		busybox httpd -p 11434 -h /srv/www
		/usr/sbin/dnsmasq --no-resolv --pid-file --log-facility=/srv/dns.log -z -a 172.17.0.1 --address=/nas.home.test/192.0.2.7
		python3 -Sc "import socket; socket.socket(socket.AF_UNIX).bind(\"/run/mysqld/mysqld.sock\")"' &&
		collect 514 && collect 12201 &&
		d 1 run --rm -v site:/site lab/box sh -c 'echo page >/site/page'
}
# collect PORT: appends the datagrams for that port of h1's loopback to a file. It ends with the host.
collect() {
	x 1 setsid -f python3 -Sc 'import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("127.0.0.1", int(sys.argv[1])))
with open("/srv/" + sys.argv[1], "ab", 0) as file:
    while True: file.write(s.recv(9999) + b"\n")' "$1"
}

# ---- what clients get ----

ask() { get "$IP:$1/cgi-bin/a?${2:-}"; }
# passes WRITER READER: sends a new word to the port WRITER, and succeeds if the port READER answers
# with it. Prints that answer, with "new" in place of the word.
passes() {
	local word=word$SRANDOM answer
	ask "$1" "$word" >/dev/null && answer=$(ask "$2") && echo "${answer/$word/new}" && [[ $answer == *$word* ]]
}
# logs PORT COLLECTOR: a new line of that service reaches h1's collector.
logs() {
	local word=word$SRANDOM
	ask "$1" "$word" && x 1 timeout 3 sh -c "until grep -q $word /srv/$2; do sleep 0.1; done" && echo logged
}
answers() { ask "$1" | grep .; }

visit_nested() { passes 8101 8102; }
visit_library() { answers 8103; }
visit_sockets() { passes 8104 8105; }
visit_logs() { passes 8106 8107; }
visit_ipc() { passes 8108 8109; }
visit_backup() { passes 8110 8111; }
visit_readers() { for _ in 1 2 3 4; do answers 8130 || return; done; }
visit_hostport() { get "$IP:8010"; }
visit_dockerhost() { answers 8113; }
visit_syslog() { logs 8114 514; }
visit_exporter() { answers 8115; }
visit_fixed() { answers 8116; }
visit_hostsocket() { answers 8117; }
visit_bindvolume() { answers 8118; }
visit_healer() { answers 8119; }
visit_five() { ask 8120 | grep -x 'jobs cache db'; }
visit_gelf() { logs 8121 12201; }
visit_hostdns() { answers 8122; }
visit_shm() { passes 8123 8124; }
visit_within() { passes 8125 8126; }
visit_ripper() { passes 8127 8128; }
visit_jukebox() { ask 8128 | grep song; }
visit_processes() { answers 8129; }
visit_traefik() { get -H 'Host: exposed.test' "$IP" && get -H 'Host: blog.test' "$IP"; }

# all theirs|ours ARG...: runs the command for all projects. The blog starts last and is removed
# first, because it joins Traefik's network.
all() {
	if is_chosen traefik && [ "$2" = down ]; then "$1" blog "${@:2}" || return; fi
	each "$@" || return
	if is_chosen traefik && [ "$2" = up ]; then "$1" blog "${@:2}"; fi
}
split_projects() {
	local example
	for example in "${PROJECTS[@]}"; do has '^h[12]$' hosts_of_project "$example" >/dev/null || echo "$example"; done
}
judge() {
	compare_all
	check "  each project runs on one host" eventually 15 is '' split_projects
	check "  all is well" eventually 30 sb 1 health
}
# Prints the given projects that run on h2. While h1 is drained, a project that depends on h1 or its
# files may wait, but must not run elsewhere.
strays() {
	local example
	for example in "$@"; do ! is_chosen "$example" || [[ $(hosts_of_project "$example") != *h2* ]] || echo "$example"; done
}

check "an image with curl" make_image "$(command -v curl)" || lab_end
check "  for both hosts" eval 'd 1 save lab/apps | d 2 load'
check "each host has its own folders" eval 'own_folders 1 && own_folders 2' || lab_end
check "h1 has files and programs" furnish_host || lab_end

PORTS=8130-8131 check "Docker's Compose runs all projects" all theirs up -d
for example in "${PROJECTS[@]}"; do check "  $example serves" eventually 15 record "$example"; done
check "  and removes them" all theirs down -v

# ---- a host is patched ----

check "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
check "  runs all projects" all ours up -d
compare_all
check "a second node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and is ready" eventually 10 has 'h2 +Ready' sb 1 node ls
check "h1 is drained" exits '0|2' availability drain --wait h1
check "  and stops its tasks" eventually 30 is 0 running 1
! is_chosen five || check "  five goes on" is_as_recorded five
# shellcheck disable=SC2086 # a list of words
check "  nothing leaves the host or the files that it needs" \
	is '' strays $OF_HOST nested library readers bindvolume within ripper jukebox
check "h1 returns" availability active h1
judge

# ---- first deploys beside an emptier host ----

check "all projects go" all ours down -v
check "h1 has other work" sb 1 service create -q --name work --replicas 12 --network none --constraint node.hostname==h1 lab/box
check "  and h2 has none" eventually 15 is 0 running 2
check "a first up of all projects" all ours up -d --wait
judge
check "the other work ends" sb 1 service rm work

# ---- the data moves ----

if is_chosen nested; then
	check "an inner folder moves, or stays with the outer one" exits '0|1' sb 1 volume move -q /srv/media/tv h2
	check "  and the player sees new files" is_as_recorded nested
fi
# --move-volumes overrides settings that depend on the host, so remove the projects that have such
# settings.
for example in $OF_HOST; do ! is_chosen "$example" || check "$example goes" ours "$example" down; done
read -ra PROJECTS < <(printf '%s\n' "${PROJECTS[@]}" | grep -xF "${MOVABLE// /$'\n'}" | xargs)
# Drain twice: files that the first attempt leaves on h2 must not mislead the second.
for attempt in first second; do
	check "the $attempt drain with --move-volumes" exits '0|2' availability drain --move-volumes h1
done
check "h1 returns" availability active h1
sb 1 health | grep -oP "forget \K(--stack )?\S+(?= --warnings)" | while read -ra what; do sb 1 volume forget "${what[@]}" --warnings >/dev/null </dev/null; done
judge
lab_end
