#!/bin/bash
# PostgreSQL and Redis, from a compose file without a label of swarmbox, keep every committed row:
# through outages, drains, moves, crashes, updates, a new deploy, a new node id, and a restore.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
BIN=$(dirname "$(printf '%s\n' /usr/lib/postgresql/*/bin/psql | tail -n1)")
if [ ! -x "$BIN/psql" ] || ! command -v redis-server >/dev/null; then
	unavailable "databases that keep their volumes" "needs postgresql and redis-server"
	lab_end
fi
lab_begin 3

# The containers borrow this machine's programs. A file `poison` makes PostgreSQL fail on its data.
PROGRAMS='/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, /etc/passwd:/etc/passwd:ro'
cat >"$LAB_TMP/compose.yml" <<EOF
services:
  db:
    image: lab/box
    ports: ["5432:5432"]
    volumes: [$PROGRAMS, "db-data:/data"]
    stop_signal: SIGINT
    deploy: {placement: {constraints: [node.role == worker]}}
    command:
      - sh
      - -c
      - |
        [ ! -e /data/poison ] || exit 1
        chown 65534 /data; run="/usr/bin/setpriv --reuid 65534 --regid 65534 --clear-groups"
        [ -e /data/pg/PG_VERSION ] || { \$\$run $BIN/initdb -U postgres /data/pg &&
          echo 'host all all all trust' >>/data/pg/pg_hba.conf; }
        rm -f /data/pg/postmaster.pid
        exec \$\$run $BIN/postgres -D /data/pg -h '*' -k ''
  cache:
    image: lab/box
    ports: ["6379:6379"]
    volumes: [$PROGRAMS, "cache-data:/data"]
    deploy: {placement: {constraints: [node.role == worker]}}
    command: /usr/bin/redis-server --dir /data --protected-mode no --appendonly yes --appendfsync always
volumes: {db-data: {}, cache-data: {}}
EOF
sql() { x 1 env PGCONNECT_TIMEOUT=2 "$BIN/psql" -U postgres -h "$("$LAB" ip 1)" -qAtc "$1"; }
redis() { x 1 timeout 5 redis-cli -e -h "$("$LAB" ip 1)" "$@"; }
deploy() { sb 1 stack deploy -c "$LAB_TMP/compose.yml" app; }
task() { sb 1 service ps --no-trunc -f desired-state=running --format "$2" "app_$1"; }
host_of() { sb 1 volume ls --format '{{.Name}} {{.Host}}' | sed -n "s/^app_$1-data h//p"; }
id_of() { sb "$1" info --format '{{.Swarm.NodeID}}'; }
save() { (umask 077 && sb 1 backup -q "$LAB_TMP/backup" >"$LAB_TMP/key"); }
folder_on() { d "$1" volume inspect -f '{{.Mountpoint}}' app_db-data; }
# waits HOST WHY: the database's task waits, and `service ps` and `health` name that host.
waits() {
	has "volume is on h$1: .*$2" sb 1 service ps --no-trunc app_db &&
		has "app_db.*h$1.*swarmbox volume" sb 1 health
}

rows=0
# kept CASE: checks that both servers have all rows so far, and then adds a row to each.
kept() {
	check "$1: PostgreSQL has its $rows rows" eventually 60 is $rows sql 'select count(*) from t'
	check "$1: Redis has its $rows rows" eventually 60 is $rows redis llen rows
	rows=$((rows + 1))
	sql "insert into t values ($rows)" && redis rpush rows $rows >/dev/null
}

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "worker $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "deploy" deploy
check "a table" eventually 90 sql 'create table t (n int)'
kept "at first"
home=$(host_of db) other=$((5 - home))
check "each worker has one volume" is "$other" host_of cache

for i in 2 3; do "$LAB" crash $i; done
check "both hosts are off: the task waits" eventually 30 waits "$home" "is down"
"$LAB" boot $other && start $other
check "  also when the other host is back" always 10 waits "$home" "is down"
"$LAB" boot "$home" && start "$home"
kept "a reboot"

for i in 2 3; do "$LAB" stop $i; done
"$LAB" start $other
check "an engine stays away" eventually 30 has "volume is on h$home" sb 1 service ps --no-trunc app_db
"$LAB" start "$home"
kept "the engines restart"

check "a drain" sb 1 node update --availability drain "h$home"
check "  makes the task wait" eventually 30 waits "$home" "is drained"
check "  a backup of the managers" save
check "  until its volume moves" sb 1 volume move app_db-data h$other
check "  and the drain ends" sb 1 node update --availability active "h$home"
kept "a drain and a move"
check "Redis moves while it runs" sb 1 volume move app_cache-data "h$home"
kept "a move"
other=$home home=$((5 - home))

x $home touch "$(folder_on $home)/poison"
sb 1 service update -d --force --restart-delay 100ms app_db >/dev/null
check "a task fails on its data" eventually 60 has "keep failing" sb 1 health
check "  and never runs elsewhere" always 10 not has "^h$other" task db '{{.Node}}'
x $home rm "$(folder_on $home)/poison"
kept "crashes"

for s in db cache; do check "an update of $s" sb 1 service update -q --env-add V=2 app_$s; done
kept "an update"
for s in db cache; do check "a rollback of $s" sb 1 service rollback -q app_$s; done
kept "a rollback"
check "scale to 0" sb 1 service scale -q app_db=0 app_cache=0
check "and back" sb 1 service scale -q app_cache=1 app_db=1
kept "scaling"
check "stack rm" sb 1 stack rm --detach=false app
check "a new deploy" eventually 30 deploy
kept "a new stack"

old=$(id_of $home)
check "the database's host leaves" sb $home leave
check "  and is removed" eventually 30 sb 1 node rm "$old"
check "  the task waits" eventually 30 waits $home "was removed"
check "  the host joins again" join $home --token "$(token 1 worker)" "$(address 1)"
kept "node rm"

# The backup is from before both moves, and does not know that host's new node.
sb_kill 1
sb_kill $home
x 1 sh -c 'rm -rf /var/lib/swarmbox/*'
x $home sh -c 'rm -rf /var/lib/swarmbox/*'
check "restore" sb 1 restore --key-file "$LAB_TMP/key" "$LAB_TMP/backup"
check "  a new swarm from it" sb 1 init --force-new-cluster --advertise-addr "$(address 1)"
check "  whose drain ends" sb 1 node update --availability active "h$other"
check "  tasks wait for the host that is away" \
	eventually 60 has "h$home, which is down, may have newer data" sb 1 service ps --no-trunc app_db
check "  it joins again" join $home --token "$(token 1 worker)" "$(address 1)"
left=$(d $home ps -q --filter label=com.docker.swarm.service.name=app_db)
check "  its old container is named as the cause" \
	eventually 60 has "earlier node still use a network" sb 1 service ps --no-trunc app_db
d $home network disconnect app_default "$left"
check "  no second server starts beside it" \
	eventually 60 has "earlier node still uses app_db-data" sb 1 service ps --no-trunc app_db
d $home stop "$left" >/dev/null
kept "a restore"
check "the database is where its newest data is" is $home host_of db
lab_end
