# shellcheck shell=bash
# PostgreSQL from this machine's programs, for test_database_failover.sh and the soak. Sourced after lib.sh.
PG_BIN=$(dirname "$(printf '%s\n' /usr/lib/postgresql/*/bin/pgbench | tail -n1)")

# postgres_image I...: gives these hosts the image lab/postgres.
postgres_image() {
	local i files libraries programs=("$PG_BIN"/{postgres,initdb,pg_dump,pg_restore,pg_isready} /bin/sh
		"${PG_BIN%/bin}"/lib/{plpgsql,dict_snowball,amcheck}.so)
	mapfile -t libraries < <(ldd "${programs[@]}" | grep -o '/[^ ]* ' | tr -d ' ' | sort -u)
	files=(/etc/passwd /etc/ld.so.cache /usr/share/postgresql/*/{*.*,extension,timezonesets,tsearch_data}
		/usr/share/zoneinfo/UTC)
	install -d -o nobody -m 700 "$LAB_TMP/data" || return 1
	for i in "$@"; do
		tar ch "${programs[@]}" "${libraries[@]}" "${files[@]}" -C "$LAB_TMP" data 2>/dev/null |
			image_import "$i" - lab/postgres || return 1
	done
}

# postgres_create OPTION...: creates a service with its data in /data. It trusts every client.
postgres_create() {
	sb 1 service create -q --user nobody "$@" lab/postgres /bin/sh -c "[ -e /data/PG_VERSION ] ||
		{ $PG_BIN/initdb -k -U postgres /data && echo 'host all all all trust' >>/data/pg_hba.conf; }
		exec $PG_BIN/postgres -D /data -h '*' -k ''"
}
