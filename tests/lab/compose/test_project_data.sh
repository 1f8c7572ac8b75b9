#!/bin/bash
# No release hides or replaces what a project's tasks have written, however its files and binds change.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 1

# The folder of the projects' data is a symbolic link, as on OpenWrt.
check "a link leads to the swarm's folders" x 1 sh -c "mkdir /var/lib/docker/opt && ln -s /var/lib/docker/opt $OWN"
check "init" sb 1 init --advertise-addr "$(address 1)"

# ---- single files ----

project single ./db:/db ./conf:/conf
echo mine >db && echo one >conf && commit conf
check "a file of data, and a tracked one" up --untracked=skip || lab_end
inside 'echo rows >/db'
rm db
check "a checkout without the data keeps it" eval 'up && is rows inside "cat /db"'
mv conf away
check "  and so does one without the tracked file" eval 'up && is one inside "cat /conf"'
mv away conf
echo template >db && commit db
check "to track the data's name is a conflict" fails "conflict: ./db" up
git rm -q db && mkdir db
check "a folder cannot take its place" fails "./db is a folder here, but a file.*another name" up
rmdir db

echo two >conf
check "a second version" up
inside 'echo edited >/conf' && echo one >conf
check "to revert a file that the host has changed is a conflict" fails "conflict: ./conf" up
check "a rollback names that file" has "keeps the present .*conf, because a task has changed it" far rollback
check "  which is data now" is edited inside 'cat /conf'
check "an option lets the release win" up --replace-host-files
aside=$(grep -oP 'conf had other content on h1, which is kept in \K.*' "$LAB_TMP/out")
check "  and loses nothing" is "one edited" eval "echo \$(inside 'cat /conf') \$(x 1 cat $aside)"
echo three >conf
check "the next release replaces that" eval 'up && is three inside "cat /conf"'
check "another rollback" far rollback
inside 'echo later >/conf'
check "  after which the host's change is a conflict" fails "conflict: ./conf" up
check "  and can stay" eval 'up --keep-host-files && is later inside "cat /conf"'

binds .:/all
check "a bind of the whole folder" up
check "  has the files' data" is "rows later" inside 'cat /all/db /all/conf | xargs'
check "down" far down

# ---- folders ----

project folders ./conf:/conf ./site:/site:ro
echo '  certs: {image: lab/box, profiles: [tools], stop_signal: SIGKILL, volumes: ["./certs:/certs"]}' >>compose.yml
sed -i 's,/site:ro,&\,./certs:/certs:ro,' compose.yml
mkdir conf certs && echo one | tee conf/a conf/b certs/local >/dev/null && commit conf
check "a missing read-only folder is refused" fails "./site does not exist.*create it" up
mkdir site && head -c 600000 /dev/zero >site/picture
cp compose.yml good.yml && sed -i 's,restart: always,&\, labels: {swarmbox.unknown: x}\, cap_add: [a b]\, hostname: "{{.No}}",' compose.yml
check "a first deploy that the managers refuse" exits 1 up --untracked=skip
check "  has written its files" x 1 test -e $OWN/folders/project/conf/a
mv good.yml compose.yml && echo two >conf/a
check "  which are no conflict" eval 'up && is two inside "cat /conf/a"'
before=$(far ps -q app)
check "a service of another profile writes" far run --rm certs touch /certs/issued
check "  where the reader looks" is issued inside 'ls /certs'
echo '  tool: {image: lab/box, profiles: [tools], depends_on: [app]}' >>compose.yml
check "run -v . on the manager shows the checkout" is two near run --rm -T -v .:/src tool cat /src/conf/a
check "  and replaces no dependency" is "$before" far ps -q app
check "  nor does the next up" eval "up && is $before far ps -q app"

inside 'rm /conf/b' && echo two >conf/b
check "a change of a file that the host has deleted is a conflict" fails "conflict: ./conf/b" up
check "  and it can stay away" eval 'up --keep-host-files && is a inside "ls /conf"'
git rm -qf conf/a && mkdir conf/a && echo inner >conf/a/file && git add conf/a
check "a file cannot become a folder at once" fails "./conf/a changes between a file and a folder.*first" up
git rm -q --cached conf/a/file
check "  but in two releases" eval 'up && git add conf/a && up && is inner inside "cat /conf/a/file"'
git rm -qrf conf/a && echo plain >conf/a && git add conf/a
check "nor a folder a file" fails "./conf/a changes between a file and a folder" up
check "down" far down

# ---- a checkout that lacks files, or cannot name them ----

project theme && echo style >css && commit css
project pages ./html:/html
mkdir html && echo one | tee html/a html/b >/dev/null && commit html
git -c protocol.file.allow=always submodule -q add "$LAB_TMP/theme" html/theme && commit html
check "a submodule's files arrive" eval 'up && is style inside "cat /html/theme/css"'
inside 'echo upload >/html/upload; echo edited | tee /html/a /html/b'
echo two | tee html/a html/b >/dev/null
check "a conflict names each file" fails "conflict: ./html/a, ./html/b changed" up
git checkout -q html && git mv html/a html/renamed && mv .git/index index && echo damaged >.git/index
check "a new file is refused if git fails" fails "cannot tell the release's files in ./html from data: git" up
mv index .git/index && git reset -q --hard
clone ci/pages
check "a submodule that is not fetched is refused" fails "submodule ./html/theme is empty.*git submodule update" up
cd "$LAB_TMP/pages" && git update-index --skip-worktree html/a && mv html/a away
check "  and so is a sparse checkout" fails "git tracks ./html/a, but has not checked it out" up
mv away html/a && git update-index --no-skip-worktree html/a
mkdir "$LAB_TMP/artifact" && cp compose.yml "$LAB_TMP/artifact"
check "  and a copy without git that lacks the folder" fails "./html does not exist.*lose its files" \
	far -p pages --project-directory "$LAB_TMP/artifact" -f "$LAB_TMP/artifact/compose.yml" up -d
git config submodule.html/theme.active false
check "  and a submodule whose files git does not list" fails "submodule ./html/theme is not initialized" up
git config submodule.html/theme.active true
binds ./html:/html:ro
check "a folder that gets :ro keeps its data" eval 'up && is upload inside "cat /html/upload"'
check "down" far down

# ---- what git tracks, and how ----

project tracked ./storage:/storage ./conf:/conf ./uploads:/uploads
sed -i 's,command: sleep 9999,command: "sh -c '\''cp /conf/a /loaded; exec sleep 9999'\''",' compose.yml
mkdir -p storage/cache/views envs/prod && mkdir -m 777 uploads && ln -s envs/prod conf
touch storage/cache/views/.gitignore && echo good | tee envs/prod/{a,key,secret} >/dev/null && chmod 600 envs/prod/key
commit storage envs conf
check "placeholders, a link and modes" up
check "  a placeholder brings its folder" inside 'test -d /storage/cache/views'
check "  a link brings the files behind it" is good inside 'cat /conf/a'
check "  a mode that is not the umask's stays" is "644 600 777" inside 'stat -c %a /conf/a /conf/key /uploads | xargs'
echo bad >conf/a
check "restart names a file that has changed" has "change of ./conf/a: run 'swarmbox compose up" far restart
check "a bad release, and a rollback" eval 'up && far rollback'
git checkout -q envs
check "  the former files then replace the task" eval 'up && is good inside "cat /loaded"'
git rm -q --cached envs/prod/secret
check "a file that git no longer tracks stays as data" eval 'up && is good inside "cat /conf/secret"'
touch -d '+5 seconds' conf/forgotten
check "a new file that git lacks is named" has "./conf/forgotten is data" up
check "down" far down

project whole .:/app:ro
git remote set-url origin https://ci:password@git.example.org/whole.git && echo one >page
check "a read-only checkout travels without .git" eval 'up && is "compose.yml page" inside "ls -A /app | xargs"'
check "down" far down

asks_about_checkout() { exits 1 up >"$LAB_TMP/asked" 2>&1 && has "project alias came from" cat "$LAB_TMP/asked"; }
project alias ./data:/data
echo 'services: {app: {build: ., stop_signal: SIGKILL, command: sleep 9999, volumes: ["./data:/data"]}}' >compose.yml
echo 'FROM lab/box' >Dockerfile && git remote set-url origin git@git.example.org:team/alias.git
check "a project that builds its only image" up --builder manager
commit . && clone laptop/alias && git remote set-url origin https://git.example.org/Team/alias
check "  a clone by another protocol belongs to it" up
clone fork/alias && git remote set-url origin git@work:team/other.git
check "  another repository needs a confirmation" asks_about_checkout
check "  which is stored" eval 'up --yes && not has "came from" up'
mkdir -p inner/alias && cp compose.yml Dockerfile inner/alias && commit inner && cd inner/alias || exit 1
check "  another folder of that repository needs its own" asks_about_checkout
check "down" far down

# ---- a version that the node has, and the swarm has forgotten ----

project again ./site:/site:ro ./acme.json:/acme.json
mkdir site && head -c 2000000 /dev/zero >site/film && echo one >site/page && commit site
install -m 600 /dev/null acme.json
check "a large folder" up
check "  and a private file of data, which stays private" is 600 inside 'stat -c %a /acme.json'
first=$(x 1 sh -c "dirname $OWN/again/releases/*/site")
x 1 cp -a "$first" "$OWN/first"
echo two >site/page
for i in 1 2 3 4 5 6 7; do
	sed -i "s/sleep [0-9]*/sleep 999$i/" compose.yml
	check "  release $i without them" up
done
# Restore the first version's folder, as a deploy that failed five minutes ago would have left it.
x 1 sh -c "rm -rf $first && mv $OWN/first $first && find $first -exec touch -h -d '-5 min' {} +"
echo one >site/page
check "a return to the first files keeps them" eval 'up && is one inside "cat /site/page"'
check "down" far down

# ---- a checkout on the manager ----

project live ./conf:/conf ./db:/db
mkdir conf && echo one | tee conf/a conf/b conf/c >/dev/null && commit conf && touch db
check "up on the manager" near up -d
inside 'echo rows >/db; echo written >/conf/a; rm /conf/b'
echo two >conf/c && commit conf/c
check "  and again after the task has written" near up -d
clone laptop/live
check "a laptop with that commit changes nothing" up
binds ./conf/sub:/conf
check "another checkout cannot narrow the bind to its own folder" fails "data of ./conf/sub in $LAB_TMP/live" near up -d
git checkout -q compose.yml && echo three >conf/a
started() { d 1 inspect -f '{{.State.Running}} {{.State.StartedAt}}' "$(d 1 ps -qf name=live_app)"; }
before=$(started)
check "a conflict ends --folders=swarm" fails "conflict: ./conf/a" up --folders=swarm
check "  before it stops the service" is "$before" started
git checkout -q conf/a
check "without it, the project moves" up --folders=swarm
check "  with all that the task has done" is "a c rows written" inside 'echo $(ls /conf) $(cat /db /conf/a)'
cd "$LAB_TMP/live" || exit 1
check "back to the checkout" near up -d --wait --folders=checkout
inside 'echo newer >/db'
check "a second move does not take the older copy" fails "earlier copy of ./db.*move $OWN/live/releases/.* away" near up -d --folders=swarm
x 1 sh -c "rm $OWN/live/releases/*/db"
check "  but the file in use" eval 'near up -d --wait --folders=swarm && is newer inside "cat /db"'
check "down" far down

project unwatched ./conf:/conf
mkdir conf && echo one >conf/a && commit conf && git update-index --skip-worktree conf/a
check "a task edits a file that git does not watch" eval 'near up -d --wait && inside "echo written >/conf/a" && near up -d'
clone laptop/unwatched
check "  which a move keeps" eval 'up --folders=swarm && is written inside "cat /conf/a"'
check "down" far down

# ---- checkouts on the manager that vanish ----

project origin/blog ./Caddyfile:/Caddyfile
echo one >Caddyfile && commit Caddyfile
TOP=/var/lib/docker/users # the host's own
# job FOLDER REPOSITORY ARG...: compose in a fresh clone on the manager.
job() {
	x 1 git clone -q "$2" "$TOP/$1" &&
		x 1 env -C "$TOP/$1" "PWD=$TOP/$1" timeout 200 "$SWARMBOX" compose --progress quiet "${@:3}"
}
vanish() { x 1 rm -r "$TOP/$1" && eventually 30 has "$1/Caddyfile was deleted" sb 1 health; }
check "a job deploys, and deletes its checkout" eval 'job 1/blog "$PWD" up -d --wait && vanish 1/blog'
git clone -q . "$LAB_TMP/wiki"
check "  another repository is not taken for its new name" job 1/wiki "$LAB_TMP/wiki" up -d --wait
check "  down" far -p wiki down
check "the next job" job 2/blog "$PWD" up -d --wait
check "  ends the warning" eventually 20 has "^All is well" sb 1 health
check "  and deletes its checkout, too" vanish 2/blog
clone laptop/blog && echo two >Caddyfile
check "a laptop gives the project a folder" eval 'up --folders=swarm && is two inside "cat /Caddyfile"'
check "down" far down

project origin/news ./Caddyfile:/Caddyfile
echo one >Caddyfile && commit Caddyfile
check "a job's checkout vanishes" eval 'job 1/news "$PWD" up -d --wait && x 1 rm -r $TOP/1/news &&
	eventually 30 has "1/news/Caddyfile was deleted" sb 1 volume ls'
check "  its task ends before the next one begins" eval 'far down && job 2/news "$PWD" up -d --wait'
check "  the old file is forgotten" eventually 20 not has 1/news sb 1 volume ls
check "down" far down

# ---- a project without a record, as from 0.4 ----

project old ./conf:/conf
echo one >conf && commit conf
check "up on the manager" near up -d
x 1 curl -sf -X DELETE -H "X-Swarmbox-Level: $NEW_LEVEL" --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/projects/old
clone laptop/old && echo two >conf
check "a laptop's file does not arrive, as before" eval 'up && is one inside "cat /conf"'
check "  and does not count as delivered" fails "conflict: ./conf" up --folders=swarm
check "up in the project's checkout" eval '(cd "$LAB_TMP/old" && near up -d)'
check "  shows that it is no conflict" eval 'up --folders=swarm && is two inside "cat /conf"'
cd / || exit 1
lab_end
