#!/bin/bash
# PostgreSQL under pgbench loses its node, and continues on the peer; then the same again. Each time
# the accounts must balance, and no commit from before the last copy may be lost. The goal for a quiet
# machine is that the lost commits fit into one interval.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../postgres.sh"
INTERVAL_S=5
lab_begin 3

client() { x 1 env PGCONNECT_TIMEOUT=2 PGUSER=postgres PGHOST="$("$LAB" ip 1)" "$@"; }
sql() { client "$PG_BIN/psql" -qAtc "$1"; }
task() { sb 1 service ps -f desired-state=running --format "$1" db; }
# copied_after TIME: the managers know of a copy that began after this time, in Unix seconds.
copied_after() {
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/metrics |
		awk -v time="$1" '/^swarm_volume_copy_timestamp_seconds/ { print; new = $2 > time } END { exit !new }'
}

check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "worker $i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "an image, which only the manager gets" postgres_image 1
check "a database" postgres_create --name db -p 5432:5432 \
	--copy-every ${INTERVAL_S}s --label swarmbox.copy.wait=1s --constraint node.role==worker \
	--mount source=data,target=/data,volume-slot
check "answers" eventually 90 sql 'create extension amcheck'
check "500,000 accounts" client "$PG_BIN/pgbench" -i -s 5

for round in 1 2; do
	home=$(task '{{.Node}}' | tr -d h)
	check "the peer has a copy" eventually 60 has "^on h$((5 - home))" task '{{.VolumeCopy}}'
	earlier=$(sql 'select count(*) from pgbench_history')
	client sh -c 'echo $$ >/run/pgbench.pid; exec "$@"' - \
		"$PG_BIN/pgbench" -n -c 2 -R 200 -T 300 -l --log-prefix "$LAB_TMP/log$round" >/dev/null 2>&1 &
	sleep 20
	commits=$(sql 'select count(*) from pgbench_history')
	check "pgbench commits" test "$commits" -gt "$earlier"
	check "copies continue under that load" eventually $((3 * INTERVAL_S)) \
		copied_after $((EPOCHSECONDS + INTERVAL_S))
	sleep $((RANDOM % INTERVAL_S))
	lost_at=$EPOCHREALTIME
	"$LAB" crash "$home"
	x 1 sh -c 'kill "$(cat /run/pgbench.pid)"' 2>/dev/null
	check "the database continues" eventually 120 sql 'select 1'
	back_s=$((EPOCHSECONDS - ${lost_at%.*}))
	check "on the peer" is "h$((5 - home))" task '{{.Node}}'
	check "it has the $commits commits from before that copy" is t \
		sql "select count(*) >= $commits from pgbench_history"
	loss=$(sql "select ceil(1000 * ($lost_at - extract(epoch from max(mtime)))) from pgbench_history")
	goal "ms of lost commits" "$loss" $((INTERVAL_S * 1000))
	check "the accounts balance" is t sql 'select sum(delta) = (select sum(abalance) from
		pgbench_accounts) and sum(delta) = (select sum(bbalance) from pgbench_branches)
		from pgbench_history'
	check "the index fits the table" sql "select bt_index_check('pgbench_accounts_pkey', true)"
	wait $!
	echo "# back after $back_s s; slowest transaction:" \
		"$(awk '$3 > m {m = $3} END {print m / 1000}' "$LAB_TMP/log$round".*) ms"
	check "the node returns" eval '"$LAB" boot $home && start $home'
done
lab_end
