#!/bin/sh
# Takes the waiting jobs, and books them a moment later. After SIGTERM it finishes the jobs that it
# has taken, for which it needs the database.
trap 'is_stopping=1' TERM
while [ -z "${is_stopping:-}" ]; do
	jobs=$(redis-cli -h redis lpop jobs 1000 | grep -x '[0-9][0-9]*' | paste -sd,)
	sleep 0.3
	[ -z "$jobs" ] || psql -qc "insert into invoices select unnest(array[$jobs])"
done
