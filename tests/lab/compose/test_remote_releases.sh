#!/bin/bash
# A project belongs to the swarm: laptops and CI jobs release it over SSH, and its data stays.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2
cd "$LAB_TMP" || exit 1
OWN=/var/lib/swarmbox-projects/site

start_sshd() {
	ssh-keygen -qt ed25519 -N '' -f key && echo "$(bare_address 1) $(<key.pub)" >known && mkdir bin || return
	printf '#!/bin/sh\nexec %s -F none -i %s/key -o UserKnownHostsFile=%s/known "$@"\n' \
		"$(command -v ssh)" "$PWD" "$PWD" >bin/ssh
	chmod +x bin/ssh && x 1 mkdir -p /run/sshd && x 1 /usr/sbin/sshd -f /dev/null -h "$PWD/key" \
		-o "AuthorizedKeysFile=$PWD/key.pub" -o StrictModes=no -o UsePAM=yes
}
# from FOLDER ARG...: swarmbox in that checkout, on another computer.
from() {
	x 0 env -C "$1" "PWD=$PWD/$1" "PATH=$PWD/bin:$PATH" "SWARMBOX_HOST=ssh://root@$("$LAB" ip 1)" \
		timeout 200 "$SWARMBOX" "${@:2}"
}
up() { from "$1" compose --progress quiet up -d --wait --builder manager "${@:2}"; }
git() { command git -c user.name=user -c user.email=user@example.org -c init.defaultBranch=main "$@"; }
# edit FOLDER FILE TEXT: writes the text to the file, commits it and pushes it.
edit() { git -C "$1" pull -q && echo "$3" >"$1/$2" && git -C "$1" add "$2" && git -C "$1" commit -qm "$2" && git -C "$1" push -q; }
clone() { git clone -q origin.git "$1/site"; }
served() { x 0 curl -sSf "http://$("$LAB" ip 1):8080/$1"; }
inside() { sb 1 service exec "$1" sh -c "$2"; }
containers() { for i in 1 2; do d $i ps -qf "name=$1"; done; }
is_whole() {
	is "$1" served Caddyfile && is "$2" served site/index.html && is rows inside site_db 'cat /data/rows' &&
		served site/picture2.jpg | cmp - laptop/site/site/picture2.jpg && is "$db" containers site_db
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "the manager has sshd" start_sshd

git init -q --bare origin.git && clone laptop 2>/dev/null
mkdir laptop/site/{site,conf,data,web}
cat >laptop/site/compose.yml <<'END'
x-box: &box {stop_signal: SIGKILL, restart: always}
services:
  db: {<<: *box, image: lab/box, command: sleep 9999, user: "1000", volumes: ["./data:/data"]}
  web:
    <<: *box
    build: web
    command: sh -c '! grep -q broken /www/Caddyfile && exec httpd -f -h /www'
    ports: ["8080:80"]
    volumes: ["./Caddyfile:/www/Caddyfile", "./site:/www/site:ro", "./conf:/www/conf"]
END
(
	cd laptop/site || exit
	printf 'FROM lab/box\nENV EDITION=1\n' >web/Dockerfile
	echo one | tee Caddyfile site/index.html conf/app.ini conf/old.ini >/dev/null
	for i in 1 2 3 4; do head -c 5000000 /dev/urandom >site/picture$i.jpg; done
	ln -s index.html site/start.html
	touch data/.gitkeep && git add . && git commit -qm first && git push -qu origin main
	echo mine >data/local
)

# ---- the first up, and other users' releases ----

check "the first up from a laptop asks about its data" fails "such as ./data/local" up laptop/site
check "  and can start without it" up laptop/site --untracked=skip --home h1 || lab_end
check "  which is not sent" is "" inside site_db 'ls /data'
check "  the service's user may write" inside site_db 'echo rows >/data/rows'
db=$(containers site_db)
check "  and all files are served" eventually 10 is_whole one one
check "  also a link" is one served site/start.html
web=$(containers site_web)
check "a repeat says nothing of the data" not has "is data" up laptop/site
(umask 077 && clone colleague) && chown -R 501 colleague/site/site
check "nor does a colleague's up change anything" up colleague/site
check "  so web keeps its container" is "$web" containers site_web

edit colleague/site Caddyfile two
check "the colleague releases a file without :ro" up colleague/site
check "  which is served" eventually 10 is_whole two one
for job in 1 2 3; do
	clone ci$job && edit ci$job/site site/index.html "job $job"
	check "CI job $job releases a page" up ci$job/site
	rm -rf ci$job
	check "  which is served after its checkout is gone" eventually 10 is_whole two "job $job"
done
check "  the versions share the pictures" is 1 x 1 sh -c "stat -c %i $OWN/releases/*/site/picture1.jpg | uniq | wc -l"
check "a rollback" from laptop/site compose rollback
check "  restores the page" eventually 10 is_whole two "job 2"

edit laptop/site Caddyfile broken
check "a release that cannot start fails" exits 1 up laptop/site --rollback-on-failure
check "  and the rollback restores its file" eventually 20 is_whole two "job 2"
edit laptop/site Caddyfile three

# ---- a writable folder ----

inside site_web 'echo upload >/www/conf/upload'
git -C laptop/site rm -q conf/old.ini && edit laptop/site conf/app.ini two
check "a release changes and removes tracked files" up laptop/site
check "  and leaves the data" is "app.ini upload two" inside site_web 'cd /www/conf; echo * $(cat app.ini)'
check "a rollback" from laptop/site compose rollback
check "  takes them back" is "app.ini old.ini upload one" inside site_web 'cd /www/conf; echo * $(cat app.ini)'
check "up again" up laptop/site
check "  serves all" eventually 10 is_whole three "job 3"

# ---- what must not work ----

# refuses WHAT REGEX: checks that `up` fails with one line that matches, and that nothing changes.
refuses() {
	web=$(containers site_web)
	check "$1 gives one line" fails "$2" up laptop/site
	check "  and the release is whole" is_whole three "job 3"
	check "  in the same container" is "$web" containers site_web
}
inside site_web 'echo by-hand >/www/conf/app.ini'
check "a file that only the host has changed stays" eval 'up laptop/site && is by-hand served conf/app.ini'
edit laptop/site conf/app.ini three && echo draft >laptop/site/site/index.html
refuses "a conflict" "conflict: ./conf/app.ini changed both.*--keep-host-files"
git -C laptop/site checkout -q site
check "  the flag keeps the host's file" eval 'up laptop/site --keep-host-files && eventually 10 is by-hand served conf/app.ini'
edit laptop/site conf/upload release
refuses "a release's file in the place of data" "conflict: ./conf/upload"
git -C laptop/site rm -q conf/upload

x 1 mkdir /run/elsewhere && inside site_web 'ln -s /run/elsewhere /www/conf/more'
mkdir laptop/site/conf/more && edit laptop/site conf/more/new.ini new
refuses "a link on the host" "conflict: ./conf/more/new.ini"
check "  which no write has followed" is "" x 1 ls /run/elsewhere
git -C laptop/site rm -qr conf/more

ln -s ../../../key laptop/site/site/secret
refuses "a link that leaves the project" "./site/secret is a link that leaves the project"
rm laptop/site/site/secret

mkdir laptop/site/site/many && (cd laptop/site/site/many && seq 10001 | xargs touch)
refuses "too many files" "with ./site, the release has more than 10000 files"
rm -r laptop/site/site/many

head -c 30000000 /dev/urandom >laptop/site/site/film.mp4
# The project's folders stay visible: the swarm stops a task whose disk is missing.
check "the project gets a small disk" x 1 sh -ec "mkdir /run/small; mount -t tmpfs -o size=20m none /run/small; cd $OWN
	for name in */; do mkdir /run/small/\$name; mount --bind \$name /run/small/\$name; done
	mount --rbind /run/small $OWN"
refuses "a full disk" "h1: the disk is almost full.*$OWN"
x 1 umount -l $OWN

# The client dies while its files arrive.
host_enter 0 setsid env -C laptop/site "PWD=$PWD/laptop/site" "PATH=$PWD/bin:$PATH" "$SWARMBOX" compose \
	-H "ssh://root@$("$LAB" ip 1)" up -d --builder manager >/dev/null 2>&1 &
client=$!
check "a client sends a film" x 1 timeout 100 sh -c "until set -- $OWN/staging/* && [ -s \$1 ]; do :; done"
kill -KILL -- -$client
check "  and is killed, but the release is whole" always 3 is_whole three "job 3"
check "the next up" up laptop/site
check "  brings the film" eventually 10 eval 'served site/film.mp4 | cmp - laptop/site/site/film.mp4'
check "  and removes the remains" not x 1 test -e $OWN/staging

# ---- the folder's life ----

check "./data names the folder" has "^./rows|^rows" eval 'from laptop/site volume export -q ./data | tar t'
x 1 sh -c "rm -r $OWN/releases/*/Caddyfile"
check "a task whose version is gone does not start" exits 1 from laptop/site service update -q --force site_web
check "  until the next up" up laptop/site
check "  which brings it" eventually 10 is_whole three "job 3"
check "a drain moves it" sb 1 node update --availability drain --wait --move-volumes h1
sb 1 node update --availability active h1
db=$(containers site_db)
edit laptop/site Caddyfile four
check "  and the next release follows it" up laptop/site
check "  to h2" eventually 10 is_whole four "job 3"
check "  whose users cannot enter it" is 700 x 2 stat -c %a $OWN
check "down -v" from laptop/site compose down -v
check "  and up from a checkout on the manager" x 1 env -C laptop/site "PWD=$PWD/laptop/site" "$SWARMBOX" compose up -d --wait
db=$(containers site_db)
check "  find all again" eventually 10 is_whole four "job 3"
check "down" from laptop/site compose down

# ---- a project in a checkout on the manager ----

TOP=/var/lib/docker/users # each host has its own
at() { x 1 env -C "$TOP/$1/shop" "PWD=$TOP/$1/shop" timeout 200 "$SWARMBOX" compose --progress quiet "${@:2}"; }
mkdir -p far/shop && echo one >far/shop/Caddyfile && cat >far/shop/compose.yml <<'END'
x-box: &box {image: lab/box, command: sleep 9999, stop_signal: SIGKILL, restart: always}
services:
  db: {<<: *box, volumes: ["./data:/data"]}
  web: {<<: *box, volumes: ["./Caddyfile:/Caddyfile"]}
END
for user in a b; do x 1 sh -c "mkdir -p $TOP/$user && cp -r $PWD/far/shop $TOP/$user"; done
check "up in a checkout on the manager" at a up -d
check "  keeps Compose's meaning" eval 'inside shop_db "echo rows >/data/rows" && is rows x 1 cat $TOP/a/shop/data/rows'
x 1 install -D /dev/null $TOP/b/shop/data/README.md
x 1 sh -c "echo two >$TOP/b/shop/Caddyfile"
check "a changed file of another checkout arrives" eval 'at b up -d --yes && is two inside shop_web "cat /Caddyfile"'
echo three >far/shop/Caddyfile
check "one of the laptop cannot" has "./Caddyfile has changed.*--folders=swarm" exits 1 up far/shop
check "the option gives the project a folder" up far/shop --yes --folders=swarm
check "  with its data" is rows inside shop_db 'cat /data/rows'
check "  and the file" is three inside shop_web 'cat /Caddyfile'
inside shop_db 'echo more >>/data/rows'
check "  the checkout keeps what it had" is rows x 1 cat $TOP/a/shop/data/rows
check "  to which no rollback returns" fails "has the data of shop_.* in $TOP" from far/shop compose rollback
check "  nor an up there" eval 'at a up -d && is "rows more" inside shop_db "xargs </data/rows"'

x 1 sh -c "mkdir -p $TOP/disk $TOP/c/shop && cd $TOP/c/shop && ln -s ../../disk data && sed s,./Caddyfile:,.:, $PWD/far/shop/compose.yml >compose.yml"
check "a link in a bound folder" at c -p linked up -d
check "  is a folder of its own" eventually 10 has "^$TOP/disk +h1 .*linked_db" sb 1 volume ls

check "the manager leaves" sb 1 leave --force
check "  and the folder stays" is "rows more" x 1 sh -c 'xargs </var/lib/swarmbox-projects/shop/project/data/rows'
lab_end
