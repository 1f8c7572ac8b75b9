#!/bin/bash
# Gitea with PostgreSQL is backed up under pushes, by volume and by dump. After each kind of restore,
# every repository that it lists can be cloned, and the next push works.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "Gitea" "PostgreSQL is missing"; lab_end; }
GITEA=$("$LAB_TREE/tools/pinned" gitea 2>&1) || { unavailable "Gitea" "$GITEA"; lab_end; }
restic_find
lab_begin 2
export PORT=3000

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 compose logs --tail 15; } 2>&1 | sed 's/^/      /'
	lab_end
}
gitea_image() {
	pack_programs "$GITEA" /usr/bin/{git,bash,env} && cp -r --parents /usr/share/git-core "$LAB_TMP/root" &&
		ln -s "$GITEA" "$LAB_TMP/root/usr/local/bin" && mkdir -p "$LAB_TMP/root/usr/lib/git-core" &&
		ln -s /usr/bin/git "$LAB_TMP/root/usr/lib/git-core" || return
	import_root gitea 1 2 <<-'END'
		#!/bin/sh -e
		mkdir -p /data/custom/conf && cd /data
		[ -e custom/conf/app.ini ] || printf '%s\n' RUN_USER=nobody [database] DB_TYPE=postgres HOST=db:5432 \
			NAME=gitea USER=gitea [security] INSTALL_LOCK=true PASSWORD_HASH_ALGO=pbkdf2_v1 [server] DISABLE_SSH=true \
			[repository] ENABLE_PUSH_CREATE_USER=true [queue] TYPE=channel [indexer] ISSUE_INDEXER_TYPE=db \
			[log] LEVEL=warn >custom/conf/app.ini
		exec gitea web
	END
}
url() { echo "http://author:open-sesame@$("$LAB" ip 1):$PORT/$1"; }
at_desk() { x 0 git -C "$LAB_TMP/desk" -c user.name=author -c user.email=author@forge.test "$@"; }
push() { at_desk commit -q --allow-empty -m "$RANDOM" && at_desk push -qf "$(url "author/$1.git")" HEAD:main; }
# Each push to a new name creates a repository.
push_on() {
	local n=0
	while [ -e "$LAB_TMP/pushes" ]; do
		push "$1-$((n / 2))" 2>/dev/null && n=$((n + 1)) && echo "$n" >>"$LAB_TMP/pushed"
	done
}
saves_under_pushes() {
	local pusher status
	: >"$LAB_TMP/pushes" && : >"$LAB_TMP/pushed"
	push_on "$1" &
	pusher=$!
	eventually 30 test -s "$LAB_TMP/pushed" && offsite run
	status=$?
	rm "$LAB_TMP/pushes" && wait "$pusher"
	[ "$status" = 0 ] && [ "$(wc -l <"$LAB_TMP/pushed")" -gt 2 ] && push "after-$1"
}
listed() {
	local page=1
	while x 0 curl -fsS "$(url "api/v1/user/repos?limit=50&page=$page")" | grep -oP '"full_name":"author/\K[^"]+'; do
		page=$((page + 1))
	done
}
# is_whole NAME: checks that Gitea has a consistent state from the time of the pushes with that
# name.
is_whole() {
	local names name
	eventually 60 x 0 curl -fsS -o /dev/null "$(url api/v1/user)" && names=$(listed) &&
		grep -x "$1-0" <<<"$names" && not grep -x "after-$1" <<<"$names" || return
	for name in $names; do
		rm -rf "$LAB_TMP/clone"
		x 0 git clone -q --bare "$(url "author/$name.git")" "$LAB_TMP/clone" || return
	done
	push "$1-0" && push "next-$RANDOM"
}

git init -q "$LAB_TMP/desk"
mkdir "$LAB_TMP/forge" && cd "$LAB_TMP/forge" || exit
cat >compose.yaml <<'END'
services:
  gitea:
    image: lab/gitea
    depends_on: {db: {condition: service_healthy}}
    environment: {GITEA_WORK_DIR: /data, HOME: /data, USER: nobody}
    healthcheck: {test: 'wget -qO- 127.0.0.1:3000/api/healthz', interval: 1s, start_period: 2m}
    ports: ['$PORT:3000']
    volumes: [files:/data]
    deploy: {placement: {constraints: [node.role==manager]}}
    labels: {swarmbox.backup.exclude: image}
  db:
    image: lab/postgres
    stop_signal: SIGINT
    environment: {POSTGRES_USER: gitea, POSTGRES_DB: gitea, POSTGRES_HOST_AUTH_METHOD: trust}
    healthcheck: {test: pg_isready -h 127.0.0.1 -U gitea, interval: 1s, start_period: 2m}
    volumes: [rows:/var/lib/postgresql/data]
    labels:
      swarmbox.backup.exclude: image
END
echo 'volumes: {files: , rows: }' | cat - compose.yaml >all && mv all compose.yaml

must "images" eval 'restic_image 1 2 && dumps_postgres_image 1 2 && gitea_image'
must "a bucket" s3_start 0
must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "Gitea" sb 1 compose up --wait
must "  has a user" sb 1 compose exec -T gitea gitea admin user create --username author --password open-sesame \
	--email author@forge.test --must-change-password=false
must "backups are on" offsite_enable --schedule @yearly
must "  the first run ends" eventually 120 offsite_is_idle

must "by volume, on one host" saves_under_pushes one
must "  restored" offsite restore --stack forge
check "  whole" is_whole one

must "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
# Without a constraint, the database would move only with its whole project.
sed -i '/stop_signal/a\    deploy: {placement: {constraints: [node.platform.os==linux]}}' compose.yaml
must "  the database may leave the project's home" sb 1 compose up --wait
must "  and moves" sb 1 volume move forge_rows h2
must "by volume, on two hosts" saves_under_pushes two
must "  restored" offsite restore --stack forge
check "  whole" is_whole two

manual_labels postgres >>compose.yaml
must "the manual's labels" sb 1 compose up --wait
must "by dump" saves_under_pushes dump
must "  verified" has 'has passed' sb 1 offsite verify
must "  restored" offsite restore --stack forge --from dump
check "  whole" is_whole dump

PORT=3001 must "staging" sb 1 compose -p staging up --wait
must "  gets the data" offsite restore --stack forge --as staging
PORT=3001 check "  whole" is_whole dump
must "  and goes" sb 1 compose -p staging down -v

must "down -v" sb 1 compose down -v
must "  and one command" offsite restore --stack forge
check "  whole" is_whole dump

must "the database is on the worker" sb 1 volume move forge_rows h2
"$LAB" crash 2
check "  which dies: health offers the backup" eventually 60 has "backup, which is .* old, run .swarmbox offsite restore --stack forge" sb 1 health
must "  restored" offsite restore --stack forge
check "  whole" is_whole dump
lab_end
