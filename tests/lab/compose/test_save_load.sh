#!/bin/bash
# `compose save` and `compose load` (docs/reference/archives.md): a project with each kind of mount is
# cloned on its swarm, and created on another one. test_sequence.sh has the awkward targets.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
pinned_find COMPOSE docker-compose
lab_begin 3
export COMPOSE_PROGRESS=quiet
TAR=$LAB_TMP/shop.tar

compose() { sb "$1" compose -p "$2" "${@:3}"; }
inside() { sb "$1" service exec "$2" sh -ec "$3" </dev/null; }
write_all() { inside "$1" "$2_web" "echo $3 | tee /rows/note /uploads/note /scratch/note /note /other-note"; }
read_all() { inside "$1" "$2_web" 'cat /rows/note /uploads/note /scratch/note /note /other-note | uniq'; }
release_of() { inside "$1" "$2_web" 'cat /etc/web.conf /etc/parts/a /large/link /c /built; echo "$TEXT"'; }
container() { d "$1" ps -q --filter "name=^$2.web"; }
# refuses REGEX CMD...: like `fails`, for a command that prints its plan first.
refuses() { ! "${@:2}" >"$LAB_TMP/said" 2>&1 && has "^swarmbox: .*$1" cat "$LAB_TMP/said"; }
clone() { compose 1 shop save | compose 1 "$@"; }
RELEASE_TEXT=$'conf\npart\nlinked\nconfig\nbuilt\n$HOME {{x}}'

# checkout NAME PORT PASSWORD: writes a project with this port and secret into the folder NAME, and
# enters that folder.
checkout() {
	mkdir -p "$LAB_TMP/$1"/{parts,large,uploads} && cd "$LAB_TMP/$1" || return
	echo conf >web.conf && echo part >parts/a && echo linked >large/file && ln -s file large/link
	echo "$3" >password && echo new >note && echo new >other-note
	printf 'FROM lab/box\nRUN echo built >/built\nVOLUME /scratch\n' >Dockerfile
	cat >compose.yaml <<-END
		services:
		  web:
		    build: .
		    command: sleep 9999
		    stop_signal: KILL
		    shm_size: 32m
		    environment: {TEXT: "\$\$HOME {{x}}"}
		    ports: ["$2:80"]
		    labels: {swarmbox.http.host: $1.example.com, swarmbox.http.port: "80"}
		    secrets: [password]
		    configs: [c]
		    depends_on: [db]
		    volumes: [rows:/rows, ./uploads:/uploads, ./note:/note, ./other-note:/other-note,
		      ./web.conf:/etc/web.conf:ro, ./parts:/etc/parts:ro, ./large:/large:ro]
		  side: {image: lab/box, command: sleep 9999, stop_signal: KILL, network_mode: "service:web"}
		  db:
		    image: lab/box
		    command: sh -c 'cp -n /run/secrets/password /var/lib/mysql/password; exec httpd -f'
		    stop_signal: KILL
		    secrets: [password]
		    volumes: [db:/var/lib/mysql]
		    labels:
		      swarmbox.backup.dump: cat /var/lib/mysql/rows
		      swarmbox.backup.load: cat >/var/lib/mysql/rows
		volumes: {rows: , db: }
		secrets: {password: {file: ./password}}
		configs: {c: {content: "config\n"}}
	END
}

check "two swarms" eval 'sb 1 init --advertise-addr "$(address 1)" && sb 2 init --advertise-addr "$(address 2)"'
check "the second has a worker" join 3 --token "$(token 2 worker)" "$(address 2)"
check "shop runs in its checkout" eval 'checkout shop 8080 hush && compose 1 shop up -d'
check "staging runs in its own folder" eval 'checkout staging 8081 other && compose 1 staging up -d --folders=swarm'
cd "$LAB_TMP" || exit
check "both have data" eval 'write_all 1 shop first && write_all 1 staging old'
check "and the database has rows for several pieces" inside 1 shop_db 'seq 1500000 >/var/lib/mysql/rows'
check "with a hard link and an owner" inside 1 shop_web 'ln /rows/note /rows/twin; chown 12:34 /rows/note'

# ---- the archive ----

check "save writes a file" compose 1 shop save -o "$TAR"
check "that only its owner reads" is 600 stat -c %a "$TAR"
check "tar opens it" eval 'mkdir open && tar -C open -xf "$TAR"'
check "it has the documented layout" is $'first\nfirst\nfirst\nfirst\nlinked\nconfig' \
	cat open/{volumes/rows/twin,anonymous/web.scratch/note,files/uploads/note,files/note,files/large/link,configs/c}
check "and the built image" test -s open/images/web/manifest.json
check "and the dump" eval 'seq 1500000 | cmp - <(cat open/dumps/db/*)'
check "but no secret's file" not test -e open/secrets/password
check "--with-secrets adds it" eval 'compose 1 shop save --with-secrets >whole.tar && is hush tar -xOf whole.tar secrets/password'
check "the audit log notes that" has 'with values' sb 1 audit
check "--exclude omits a part" eval 'compose 1 shop save --exclude rows >less.tar && not has volumes/rows tar -tf less.tar'
check "a save makes no volume of a release's folder" not has unused sb 1 volume ls
check "a terminal gets no archive" has 'is a terminal' eval \
	'x 1 script -qec "$SWARMBOX compose -p shop save" /dev/null </dev/null; :'

# ---- an existing project ----

before=$(container 1 staging)
is_unchanged() { is old read_all 1 staging && is "$before" container 1 staging; }
check "a script needs --yes" refuses 'needs confirmation' compose 1 staging load -i "$TAR"
check "the database's passwords are named" has 'staging_db would get the users and passwords' \
	eval 'compose 1 staging --dry-run load --exclude dumps/db -i "$TAR" 2>&1'
head -c -3000 "$TAR" >cut.tar
LC_ALL=C sed 's/first$/worst/; s/\x00first/\x00worst/' "$TAR" >damaged.tar
check "a truncated archive is refused" refuses incomplete compose 1 staging load -y -i cut.tar
check "a damaged one, too" refuses 'checksum is wrong' compose 1 staging load -y -i damaged.tar
check "nothing has changed" is_unchanged
check "a pipe clones the data" clone staging load -y --exclude db
check "all of it" is first read_all 1 staging
check "with links and owners" is '2 12 34' inside 1 staging_web 'stat -c "%h %u %g" /rows/twin'
check "the release stays" is "$RELEASE_TEXT" release_of 1 staging
check "and what is excluded" is other inside 1 staging_db 'cat /var/lib/mysql/password'
check "a second clone asks on the terminal" eval 'write_all 1 shop second && compose 1 staging stop &&
	x 1 script -qec "$SWARMBOX compose -p shop save | $SWARMBOX compose -p staging load --exclude dumps/db" /dev/null <<<y'
check "a stopped project stays stopped" is '' container 1 staging
check "and starts with the new data" eval 'compose 1 staging start && is second read_all 1 staging'
check "the database's files have brought shop's password" is hush inside 1 staging_db 'cat /var/lib/mysql/password'
check "with its dump, the database begins afresh" has 'db is loaded from its dump' eval 'clone staging load -y 2>&1 | tee said'
check "so nobody is told to set its password again" eval 'has "secret staging_password" cat said && not grep "set it in" said'
check "and has its own password, and all rows" is $'other\n1500000' \
	inside 1 staging_db 'cat /var/lib/mysql/password; wc -l </var/lib/mysql/rows'
check "a checkout gets its data back" eval 'compose 1 shop load -y <"$TAR" && is first read_all 1 shop'

# ---- a new project ----

has_nothing() { is '' sb "$1" service ls -q --filter "name=$2" && not has "$2" sb "$1" volume ls && not has "$2" d "$1" images; }
check "a missing secret is refused" fails 'secret copy_password is missing' compose 1 copy load -i "$TAR"
check "a taken port is refused" fails 8080 compose 1 copy load -i whole.tar
check "a service takes the host on the other swarm" sb 2 service create -q --name taken --stop-signal KILL \
	-l swarmbox.http.host=shop.example.com -l swarmbox.http.port=80 lab/box sleep 9999
check "a taken host is refused" fails shop.example.com compose 2 copy load -i whole.tar
check "a service takes the port of the routes" eval 'sb 2 service rm taken &&
	sb 2 service create -q --name holder --stop-signal KILL -p 80:80 lab/box sleep 9999'
check "that is refused, too" fails 'needs port 80' compose 2 copy load -y -i whole.tar
sb 2 service rm holder >/dev/null
images=$(d 2 images -aq | sort)
head -c -3000 whole.tar >cut.tar
check "a truncated archive is refused there, too" refuses incomplete compose 2 copy load -i cut.tar
check "none of these has left anything" eval 'has_nothing 1 copy && has_nothing 2 copy'
check "not even an image" is "$images" eval 'd 2 images -aq | sort'
mkdir scratch && export TMPDIR=$PWD/scratch # other labs share /tmp
scratch_folders() { x 2 find "$TMPDIR" -maxdepth 1 -name 'swarmbox-??????'; }
check "a killed load leaves no secret in a temporary folder" eval 'mkfifo stalled && exec {stalled}<>stalled &&
	{ x 2 sh -c "echo \$\$ >$PWD/pid; exec $SWARMBOX compose -p copy load -i $PWD/stalled" & } &&
	head -c 60000 whole.tar >&$stalled && eventually 10 has swarmbox scratch_folders &&
	x 2 sh -c "kill -KILL $(cat pid)" && eventually 10 is "" scratch_folders'
echo mine | sb 2 secret create copy_password - >/dev/null
check "another password needs a yes" eval 'refuses "other secrets" compose 2 copy load -i "$TAR" && has_nothing 2 copy'
check "then the project is created" eval 'compose 2 copy load -y <"$TAR"'
check "it has the data" is first read_all 2 copy
check "the release" is "$RELEASE_TEXT" release_of 2 copy
check "and its own secret" is mine inside 2 copy_web 'cat /run/secrets/password'
check "no temporary folder stays" is '' scratch_folders
check "it can be saved again, and loaded with the secret" eval 'write_all 2 copy third &&
	compose 2 copy save --with-secrets -o copy.tar && compose 2 copy down && compose 2 renamed load -i copy.tar'
check "under its new name" eval 'is third read_all 2 renamed && is "$RELEASE_TEXT" release_of 2 renamed'
check "a checkout deploys over it" eval '(cd shop && compose 2 renamed up -d --keep-host-files) && is third read_all 2 renamed'

# ---- several hosts ----

x 2 mkdir -p /srv/outside && mkdir wide && cat >wide/compose.yaml <<-END
	services:
	  near: {image: lab/box, command: sleep 9999, stop_signal: KILL, volumes: ["near:/data", /srv/outside:/outside]}
	  far:
	    image: lab/box
	    command: sleep 9999
	    stop_signal: KILL
	    volumes: [/data]
	    deploy: {replicas: 2, placement: {constraints: [node.role==worker]}}
	volumes: {near: }
END
check "a project has data on two hosts, in two slots and outside" eval '(cd wide && compose 2 wide up -d --home h2) &&
	inside 2 wide_near "echo near | tee /data/note /outside/note" && inside 2 wide_far.1 "echo one >/data/note" &&
	inside 2 wide_far.2 "echo two >/data/note" && compose 2 wide save -o wide.tar'
check "a copy does not take its outside folder" eval 'refuses "shared data" compose 2 twin load -y -i wide.tar &&
	has "is shared with project wide" cat "$LAB_TMP/said"'
check "the original goes" eval 'compose 2 wide down -v && sb 2 volume rm /srv/outside && x 2 rm -r /srv/outside'
check "a path outside the project needs a yes" refuses 'needs confirmation' compose 2 twin load -i wide.tar
check "then the copy is created" compose 2 twin load -y -i wide.tar
check "each service has its data" is $'near\nnear\none\ntwo' eval 'inside 2 twin_near "cat /data/note /outside/note"
	inside 2 twin_far.1 "cat /data/note"; inside 2 twin_far.2 "cat /data/note"'
staged_parts() { x "$1" sh -c 'ls /var/lib/swarmbox/copies/archive.*/manifest 2>/dev/null'; }
# Sends the end of the last part so slowly that the other host's parts would become 10 minutes old.
trickle() {
	local at i
	at=$(($(tar -tRf wide.tar | sed -n 's/^block \(.*\): checksum$/\1/p') * 512 - 100))
	head -c "$at" wide.tar
	for i in 2 3; do
		eventually 20 has manifest staged_parts "$i" >&2
	done
	for i in 2 3; do
		staged_parts "$i" | while read -r file; do x "$i" touch -c -d '-560 seconds' "$file" </dev/null; done
	done
	for i in {0..45}; do
		dd if=wide.tar bs=1 skip=$((at + i)) count=1 status=none && sleep 1
	done
	tail -c +$((at + 47)) wide.tar
}
check "a host keeps its parts while another one gets its own" eval 'compose 2 twin stop && trickle | compose 2 twin load -y'
mkdir lone && printf 'FROM lab/box\nRUN touch /lone\n' >lone/Dockerfile && cat >lone/compose.yaml <<-END
	services:
	  app: {build: ., command: sleep 9999, stop_signal: KILL, deploy: {placement: {constraints: [node.role==worker]}}}
END
check "only the worker has an image" eval '(cd lone && compose 2 lone up -d) && d 2 rmi -f "$(d 2 images -q lone-app)"'
check "it is saved from there" eval 'compose 2 lone save -o lone.tar && tar -tf lone.tar images/app/manifest.json'
check "and runs on the first swarm" eval 'tar -xOf lone.tar compose.yaml | grep -q lone-app &&
	tar -xf lone.tar images && tar -C images/app -c . | d 1 load -q | sed "s/.* //" >id && d 1 run --rm "$(cat id)" ls /lone'

# ---- a step keeps what it does not inherit ----

mkdir steps && cat >steps/compose.yaml <<-'END'
	services:
	  app:
	    image: lab/box
	    command: sleep 9999
	    stop_signal: KILL
	    shm_size: 32m
	    environment: [TOKEN=1]
	    pre_start:
	      - {command: "sh -c 'df -k /dev/shm | grep -w 8192'", shm_size: 8m}
	      - {command: "sh -c 'df -k /dev/shm | grep -w 65536'", shm_size: !reset null}
	      - {command: "sh -c 'test -z $$TOKEN'", environment: !reset null}
END
check "steps with other settings than their service's succeed" eval '(cd steps && compose 1 steps up --wait)'
check "also in a clone" eval 'compose 1 steps save | compose 1 steps2 load --yes && compose 1 steps2 start --wait'

# ---- Docker Compose, with the commands of the manual ----

cat >docker <<-END
	#!/bin/sh
	[ "\$1" != compose ] || { shift && exec $COMPOSE "\$@"; }
	exec $(x 3 sh -c 'command -v docker') "\$@"
END
mkdir plain && chmod +x docker && mv docker plain/ && cp whole.tar plain/shop.tar
sed -n '/^## Using an archive/,$ s/^    //p' "$LAB_TREE/docs/reference/archives.md" |
	sed 's|db:/var/lib/postgresql/data|db:/var/lib/mysql|' >plain/steps
check "Docker Compose runs the archive" eval 'compose 2 renamed down &&
	x 3 sh -ec "cd $PWD/plain; export DOCKER_HOST=unix:///run/docker.sock PATH=$PWD/plain:\$PATH; . ./steps"'
check "with its release" is "$RELEASE_TEXT" d 3 exec shop-web-1 sh -c \
	'cat /etc/web.conf /etc/parts/a /large/link /c /built; echo "$TEXT"'
check "and its data" is $'first\nfirst\n1500000' eval 'd 3 exec shop-web-1 cat /uploads/note /note
	d 3 exec shop-db-1 tail -n 1 /var/lib/mysql/rows'
lab_end
