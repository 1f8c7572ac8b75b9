#!/bin/bash
# PostgreSQL keeps every committed row through a rename, a stop of 75 s and a hung stop.
#
# After SIGTERM, PostgreSQL serves its connected clients until they leave. So one client decides how
# long the stop takes, and commits all that time. A second client writes to any server that accepts it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../postgres.sh"
lab_begin 1
declare -A PORT=([renamed]=5001 [slow]=5002 [hung]=5003 [moved]=5004)

# write_project PROJECT SERVICE SOURCE GRACE RELEASE: writes a project that runs PostgreSQL on the
# volume or folder SOURCE, with that stop grace period.
write_project() {
	install -d "$LAB_TMP/$1" && install -d -o nobody -m 700 "$LAB_TMP/$1/data"
	cat >"$LAB_TMP/$1/compose.yml" <<-END
		services:
		  $2:
		    image: lab/postgres
		    user: nobody
		    restart: unless-stopped
		    stop_grace_period: $4
		    environment: [RELEASE=$5]
		    ports: ["${PORT[$1]}:5432"]
		    volumes: ["$3:/data"]
		    command:
		    - /bin/sh
		    - -c
		    - |
		      [ -e /data/PG_VERSION ] ||
		        { $PG_BIN/initdb -U postgres /data && echo 'host all all all trust' >>/data/pg_hba.conf; }
		      exec $PG_BIN/postgres -D /data -h '*' -k ''
		volumes: {rows: {}}
	END
}
compose() { sb 1 compose -f "$LAB_TMP/$1/compose.yml" "${@:2}"; }
psql_at() { x 1 env PGCONNECT_TIMEOUT=2 "$PG_BIN/psql" -U postgres -qAt -h "$@"; }
sql() { psql_at "$(bare_address 1)" -p "${PORT[$1]}" -c "$2"; }
servers() { running 1 --filter "label=com.docker.stack.namespace=$1"; }
old_server() { d 1 ps --filter "label=com.docker.swarm.service.name=$1_db" --format '{{.Names}}'; }

# write_rows PROJECT: starts both clients. The file `committed` gets each acknowledged row.
write_rows() {
	local folder=$LAB_TMP/$1 insert='insert into t values (gen_random_uuid()) returning id;'
	touch "$folder/writing"
	while [ -e "$folder/writing" ]; do echo "$insert" && sleep 0.5; done |
		psql_at "$(d 1 inspect -f "{{(index .NetworkSettings.Networks \"$1_default\").IPAddress}}" \
			"$(old_server "$1")")" >>"$folder/committed" 2>/dev/null &
	while [ -e "$folder/writing" ]; do
		sql "$1" "$insert" >>"$folder/committed" 2>/dev/null
		sleep 1
	done &
}
committed() { wc -l <"$LAB_TMP/$1/committed"; }
has_committed() { [ "$(committed "$1")" -ge "$2" ]; }
lost_rows() {
	sql "$1" 'select id from t' | sort >"$LAB_TMP/$1/found" &&
		sort "$LAB_TMP/$1/committed" | comm -23 - "$LAB_TMP/$1/found" | wc -l
}
# up_behind PROJECT OPTION...: runs `up` in the background. Its output and exit status go to the
# file `up`.
up_behind() { { compose "$1" up -d "${@:2}"; echo "status $?"; } >"$LAB_TMP/$1/up" 2>&1 & }

# finish PROJECT: the clients leave, and the next server has their rows.
finish() {
	rm "$LAB_TMP/$1/writing"
	check "$1: the old server ends" eventually 60 is 0 running 1 --filter "name=${OLD[$1]}"
	check "$1: the new server answers" eventually 30 sql "$1" 'select 1'
	check "$1: it has all $(committed "$1") committed rows" is 0 lost_rows "$1"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "an image" postgres_image 1
write_project renamed db rows 10m 1
write_project slow db ./data 10m 1
write_project hung db rows 2s 1
declare -A OLD
for project in renamed slow hung; do
	check "$project: up" compose $project up -d
	check "$project: a table" eventually 30 sql $project 'create table t (id uuid primary key)'
	OLD[$project]=$(old_server $project)
	write_rows $project
	check "$project: the clients commit" eventually 10 has_committed $project 4
done

shim=$(x 1 ps -o ppid= -p "$(d 1 inspect -f '{{.State.Pid}}' "${OLD[hung]}")" | tr -d ' ')
check "hung: its shim is frozen" x 1 kill -STOP "$shim"
write_project hung db rows 2s 2 && up_behind hung
write_project slow db ./data 10m 2 && up_behind slow
check "slow: the server begins to stop" eventually 10 has 'smart shutdown' d 1 logs "${OLD[slow]}"
slow_end=$((SECONDS + 75))

write_project renamed pg rows 10m 1
check "renamed: up refuses" fails 'renamed_pg seems to be renamed_db .* add --remove-orphans' \
	compose renamed up -d
check "renamed: so does a dry run" exits 1 compose renamed --dry-run up -d
up_behind renamed --remove-orphans
check "renamed: ps names the old server" eventually 10 has "Waiting: container ${OLD[renamed]} is stopping" \
	compose renamed ps
check "renamed: which still commits" eventually 10 has_committed renamed $(($(committed renamed) + 8))
check "renamed: alone" is 1 servers renamed
finish renamed
check "renamed: up succeeds" eventually 10 has '^status 0$' cat "$LAB_TMP/renamed/up"

check "slow: health names the old server" has "${OLD[slow]} is stopping.*/slow/data" sb 1 health
check "hung: health names it" eventually 20 has "^warning .* ${OLD[hung]} does not stop" sb 1 health
check "hung: so does ps" has "${OLD[hung]} does not stop" compose hung ps
while [ $SECONDS -lt $slow_end ]; do sleep 1; done
check "slow: after 75 s, the old server commits" eventually 5 has_committed slow $(($(committed slow) + 2))
check "slow: alone" is 1 servers slow
finish slow
check "slow: up succeeds" eventually 10 has '^status 0$' cat "$LAB_TMP/slow/up"

check "hung: up gives up" eventually 20 has '^status 1$' cat "$LAB_TMP/hung/up"
check "hung: and says why" has "^swarmbox: .*${OLD[hung]} does not stop" cat "$LAB_TMP/hung/up"
check "the daemon ends" sb_kill 1
check "the next one starts" start 1
check "hung: it starts no second server" always 5 is 1 servers hung
check "hung: the shim continues" x 1 kill -CONT "$shim"
finish hung

# The rename changes the build's context, and so the image's id.
mkdir "$LAB_TMP/built" && printf 'FROM lab/box\nCOPY . /app\n' >"$LAB_TMP/built/Dockerfile"
echo 'services: {app: {build: ., volumes: ["./data:/d"]}}' >"$LAB_TMP/built/compose.yml"
check "built: up" compose built up -d
sed -i s/app/shop/ "$LAB_TMP/built/compose.yml"
check "built: a rename is refused" has 'built_shop seems to be built_app' compose built up -d
check "built: one container runs" is 1 servers built

# Another name makes a second project, which ends no container of the first.
echo 'name: other' >>"$LAB_TMP/slow/compose.yml"
check "project: another name is refused" fails "project other seems to be slow .*/slow/data, .* -p slow down" \
	compose slow up -d
check "project: nothing starts" is 0 servers other
sed -i "s/-k ''/& -c work_mem=8MB/" "$LAB_TMP/slow/compose.yml"
check "project: also with another command" fails "project other seems to be slow" compose slow up -d
sed -i '$d' "$LAB_TMP/slow/compose.yml"
ln -s slow "$LAB_TMP/current"
check "project: and through a link" fails "project current seems to be slow" compose current up -d
mv "$LAB_TMP/slow" "$LAB_TMP/moved"
sed -i "s/${PORT[slow]}/${PORT[moved]}/" "$LAB_TMP/moved/compose.yml"
check "project: so is a moved folder" fails 'project moved seems to be slow .*/moved/data' compose moved up -d
check "project: the named way out" sb 1 compose -p slow down
check "project: then up works" compose moved up -d
check "project: its server answers" eventually 30 sql moved 'select 1'
check "project: with all rows" is 0 lost_rows moved
mkdir "$LAB_TMP/blue"
echo 'services: {app: {image: lab/box, volumes: ["./logs:/d"]}}' >"$LAB_TMP/blue/compose.yml"
check "twice: up" compose blue up -d
check "twice: with -p, up only warns" has 'warning: .*both may write' compose blue -p green up -d
check "twice: and starts" is 1 servers green
check "twice: down" compose blue down
check "twice: up beside the twin names the way" fails 'may share it, add -p blue$' compose blue up -d
check "twice: which works" compose blue -p blue up -d

mkdir "$LAB_TMP/first"
echo 'services: {db: {image: lab/box, volumes: ["v:/d"]}}
volumes: {v: {name: outside}}' >"$LAB_TMP/first/compose.yml"
check "outside: up" compose first up -d
mv "$LAB_TMP/first" "$LAB_TMP/second" && echo A=1 >"$LAB_TMP/second/values"
check "outside: a moved project is refused, also with an env file" fails 'second seems to be first .*volume outside' \
	compose second --env-file "$LAB_TMP/second/values" up -d
check "all is well" eventually 30 has '^All is well' sb 1 health
lab_end
