#!/bin/bash
# The container of docs/reference/install.md, and that page's commands, take a project with ./data through a move,
# a backup, a restore, a reboot, `leave` and a new `init`. A folder that it cannot see is refused.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
LAB_INIT=systemd lab_begin 2

page() { sed -n '/^## In a container/,/^## Small/p' "$LAB_TREE/docs/reference/install.md"; }
line=$(page | grep '^    ')
# documented WORDS: runs the page's command with these words on host 1.
documented() { x 1 sh -ec "$(page | grep "^docker exec .* $1 " || echo false)"; }
sb() { d "$1" exec -i swarmbox swarmbox "${@:2}"; }
sb_in() { d 1 exec -w "$1" swarmbox swarmbox "${@:2}"; }
in_task() { sb 1 service exec "$1" sh -c "$2"; }
must() {
	check "$@" && return
	{ sb 1 health; sb 1 volume ls; d 1 logs -n 20 swarmbox; } 2>&1 | sed 's/^/      /'
	lab_end
}
# Builds swarmbox's image on a host. These hosts do not share the test's files, so the binary and
# the script are copied there first.
load_image() {
	x "$1" sh -c 'mkdir -p /root/tools /root/build && cat >/root/build/swarmbox && chmod +x /root/build/*' <"$SWARMBOX" &&
		x "$1" sh -c 'cat >/root/tools/image && BUILD=build sh /root/tools/image' <"$LAB_TREE/tools/image"
}
# before_engine I COMMAND: from its next boot on, host I runs COMMAND before the engine starts.
before_engine() {
	x "$1" sh -c 'cd /etc/systemd/system && mkdir -p docker.service.d &&
		printf "[Service]\nExecStartPre=%s\n" "$0" >>docker.service.d/before.conf' "$2"
}
# Makes the host's mounts shared, now and after each boot. In a container, as here, systemd leaves
# them private.
share_mounts() { x "$1" mount --make-rshared / && before_engine "$1" 'mount --make-rshared /'; }
# A reboot takes only seconds here. So that a check cannot miss it, the next boot waits for `rm /root/hold`.
hold_boot() { x "$1" touch /root/hold && before_engine "$1" 'sh -c "while test -e /root/hold; do sleep 0.1; done"'; }
# project FOLDER MOUNTS: writes a project on host 1. On an overlay file system, as here, swarmbox
# can identify a folder only if it is younger than its mount point.
project() {
	x 1 sh -ec 'mkdir $0; cd $0; sleep 0.1; mkdir data; echo old >data/f; echo conf >app.conf; cat >compose.yml' "$1" <<-END
		services:
		  app: {image: lab/box, command: sleep 1000, stop_signal: KILL, volumes: [$2]}
	END
}
# node_again I COMMAND: replaces the node's container, and keeps its volume.
node_again() { d "$1" rm -f swarmbox && x "$1" sh -c "$2" && eventually 20 has "h$1 .*Ready" sb 1 node ls; }
turn_on() { sb 1 offsite enable -q --schedule @yearly "$1" >/dev/null; }
# Ignores the exit status of `health`, which only says that there are warnings.
health() { sb 1 health | grep .; }
is_well() { has '^All is well' sb 1 health; }
WIKI="container with '-v /opt/wiki:/opt/wiki'"

for i in 1 2; do must "host $i has the images" eval "share_mounts $i && load_image $i && restic_image $i"; done
must "the documented command" x 1 sh -c "$line"
must "  makes a swarm" eventually 10 sb 1 node ls
worker="${line% init} $(sb 1 swarm join-token worker | grep -o 'join --token.*')"
must "  and a worker" eval 'x 2 sh -c "$worker" && eventually 20 has "h2 .*Ready" sb 1 node ls'

project /srv/shop './data:/data, ./app.conf:/app.conf:ro'
must "the documented project starts" documented 'compose up'
check "  with the host's files" is 'old conf' in_task shop_app 'echo $(cat /data/f /app.conf)'
check "  and writes to the host's folder" eval 'in_task shop_app "echo new >/data/new" && is new x 1 cat /srv/shop/data/new'
check "volume ls has that folder" eventually 10 has '^/srv/shop/data +h1' sb 1 volume ls
check "  and not the node's own volume" not has '^swarmbox' sb 1 volume ls
check "  which cannot be removed" fails 'no such|not found' sb 1 volume rm --force swarmbox
check "doctor finds nothing missing" not has lacks eval 'sb 1 doctor; [ $? != 1 ]'

project /opt/wiki ./data:/data
project /opt/notes ./app.conf:/app.conf:ro
project /srv/media /opt/wiki/data:/data
check "a file that only the host has is refused" fails "$WIKI" sb 1 compose -f /opt/wiki/compose.yml up -d
check "up below /host is refused" fails "$WIKI, and use /opt/wiki/data" sb_in /host/opt/wiki compose up -d
check "  like run" fails "$WIKI" sb_in /host/opt/wiki compose run --rm app true
check "  stack deploy" fails "$WIKI" sb_in /host/opt/wiki stack deploy -c compose.yml wiki
check "  and an absolute bind" fails "$WIKI" sb_in /srv/media compose up -d
check "  the host has got no folder /host" not x 1 test -e /host
check "a read-only file below /host travels" has 'gets a copy of /host/opt/notes/app.conf:' sb_in /host/opt/notes compose up -d
check "  to its task" is conf in_task notes_app 'cat /app.conf'
check "  down" sb_in /host/opt/notes compose down

check "a destination that swarmbox cannot create is refused" fails "'-v /mnt:/mnt'" turn_on /mnt/backups
must "one that the host has is taken" eval 'x 1 mkdir /mnt/backups && turn_on /mnt/backups'
must "  the first run ends" eventually 120 offsite_is_idle
must "  all is well" eventually 10 is_well
must "the task changes its data" in_task shop_app 'rm /data/f && echo bad >/data/new'
must "the documented restore" documented 'offsite restore'
check "  brings back what the task had written" eventually 30 is 'old new' in_task shop_app 'echo $(cat /data/f /data/new)'

must "a copy of the binary deploys a folder that the container lacks" x 1 /root/build/swarmbox compose -f /opt/wiki/compose.yml up -d
check "  health names the mount" eventually 10 has "^warning .*h1.*lacks '-v /opt/wiki:/opt/wiki'" sb 1 health
check "  and so does doctor" has "lacks '-v /opt/wiki:/opt/wiki'" sb 1 doctor
check "  a move" has "$WIKI" sb 1 volume move /opt/wiki/data h2
check "  an export" fails "$WIKI" sb 1 volume export -q /opt/wiki/data
check "  an import" fails "$WIKI" eval 'x 1 tar -C /srv/shop/data -c . | sb 1 volume import -q /opt/wiki/data'
check "  a backup" has "$WIKI" sb 1 offsite run -q
check "  a restore" has "'-v /opt/wiki:/opt/wiki'" sb 1 offsite restore -q --as /opt/wiki/again /srv/shop/data
check "  its task has kept its data" is old in_task wiki_app 'cat /data/*'
must "with that mount" node_again 1 "${line/-v /-v /opt/wiki:/opt/wiki -v }"
check "  the folder is exported" eventually 20 is old eval 'sb 1 volume export -q /opt/wiki/data | tar -xO'
check "  but does not move to a node without it" has "on h2: .*$WIKI" sb 1 volume move /opt/wiki/data h2
must "the mount is forgotten again" node_again 1 "$line"
check "  health names it" eventually 10 has "lacks '-v /opt/wiki:/opt/wiki'" sb 1 health
check "  and the task goes on" always 2 is old in_task wiki_app 'cat /data/*'
check "  like its successor" eval 'sb 1 service update -q --force wiki_app && is old in_task wiki_app "cat /data/*"'
must "the same for a folder that has its mark" node_again 1 "${line/-v \/srv:\/srv:rslave/}"
check "  health names it" eventually 10 has "lacks '-v /srv/shop:/srv/shop'" sb 1 health
check "  its next task starts" eval 'sb 1 service update -q --force shop_app && is new in_task shop_app "cat /data/new"'
check "no data counts as lost" not has 'no longer has|^critical' health
must "a container without the host's root" node_again 1 "${line/-v \/:\/host:ro/}"
check "  health names that" eventually 10 has "lacks '-v /:/host:ro'.*projects' folders" sb 1 health
check "  its folder can still be read" eventually 20 has '^new$' eval 'sb 1 volume export -q /srv/shop/data | tar -xO'
check "  but a deploy asks for that mount" fails "'-v /:/host:ro'" sb_in /srv/shop compose up -d
must "the documented command again" node_again 1 "$line"
x 1 mkdir -p /host/srv && project /host/srv/old ./data:/data && project /srv/old ./data:/data
must "a project below /host, as 0.4 has made it" x 1 /root/build/swarmbox compose -f /host/srv/old/compose.yml up -d
check "  is not left behind unasked" fails 'use /srv/old/data' sb_in /srv/old compose up -d
check "  the steps of NEWS mend it" eval 'sb_in /srv/old compose down && sb 1 volume rm /host/srv/old/data &&
	x 1 mv /host/srv/old/data/f /srv/old/data/g && sb_in /srv/old compose up -d && is old in_task old_app "cat /data/g"'
check "that project's end" eval 'x 1 /root/build/swarmbox compose -f /opt/wiki/compose.yml down && sb 1 volume rm --force /opt/wiki/data'
check "  ends the warning" eventually 20 not has "lacks '-v" health

must "the documented move" documented 'volume move'
check "  brings the data to the other host's folder" is 'old new' x 2 sh -c 'echo $(cat /srv/shop/data/f /srv/shop/data/new)'
check "  where the task continues" eventually 30 eval 'in_task shop_app "echo moved >/data/new" && is moved x 2 cat /srv/shop/data/new'

must "a web server on each host" sb 1 service create -q --name web --replicas 2 -p 8080:80 lab/box
must "  the worker has one" eventually 10 is 1 running 2 -f name=web
sleep 2 # then the node needs a new connection, which an engine that shuts down does not accept
must "the worker's host reboots" eval 'hold_boot 2 && x 2 systemctl --no-block reboot'
check "  its node hands over" eventually 10 has "h2 is down.*its host shuts down" sb 1 health
check "  and the other host answers each request" always 2 x 0 curl -sSf -m 20 --connect-timeout 5 "http://$("$LAB" ip 1):8080/cgi-bin/who"
must "  its boot goes on" eventually 20 x 2 rm /root/hold
check "  the project returns with its data" eventually 60 is 'old moved' in_task shop_app 'echo $(cat /data/f /data/new)'

must "the worker's container lacks the engine's volumes" node_again 2 "${worker/-v \/var\/lib\/docker:\/var\/lib\/docker/}"
check "  health names that mount" eventually 10 has "h2.*lacks '-v /var/lib/docker:/var/lib/docker'" sb 1 health
check "  and its own volume is still not listed" not has '^swarmbox' sb 1 volume ls

must "both nodes leave" eval 'sb 2 leave --force && sb 1 leave --force'
must "a new init" sb 1 init
must "  runs the project again" documented 'compose up'
check "  with the folder of its host" is 'old new' in_task shop_app 'echo $(cat /data/f /data/new)'
check "  also after a restart of the container" eval 'd 1 restart swarmbox && eventually 20 has "^shop_app.* 1/1" sb 1 service ls --format "{{.Name}} {{.Replicas}}"'
lab_end
