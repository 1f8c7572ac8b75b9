# shellcheck shell=bash
# Images that stand in for the official ones of PostgreSQL. Sourced after dumps.sh, in the folder LAB_TMP.

# postgres_images: gives host 1 postgres:16 and postgres:17, and writes both into postgres.tar.
postgres_images() {
	local version
	pack_programs "$PG_BIN"/{postgres,initdb,pg_dump,pg_restore,pg_isready,psql} \
		"${PG_BIN%/bin}"/lib/{plpgsql,dict_snowball}.so &&
		cp -rL --parents /usr/share/postgresql/*/{*.*,extension,timezonesets,tsearch_data} \
			/usr/share/zoneinfo/UTC root &&
		install -d -o nobody -m 700 root/var/lib/postgresql/data &&
		install -d -o nobody root/var/run/postgresql || return
	install -m 755 /dev/stdin root/start <<-'END'
		#!/bin/sh -e
		if [ ! -e "$PGDATA/major" ]; then
			initdb -N -E UTF8 -U "${POSTGRES_USER:-postgres}"
			echo "create database ${POSTGRES_USER:-unused}" | postgres --single postgres
			echo "$PG_MAJOR" >"$PGDATA/major"
		fi
		grep -qx "$PG_MAJOR" "$PGDATA/major"
		exec postgres -h '*'
	END
	tar -C root -cf postgres.tar . || return
	for version in 16 17; do
		d 1 import -c 'CMD ["/start"]' -c 'USER nobody' -c "ENV PG_MAJOR=$version" \
			-c "ENV PATH=$PG_BIN:/bin PGDATA=/var/lib/postgresql/data" - "postgres:$version" <postgres.tar || return
	done
	d 1 save postgres:16 postgres:17 >postgres.tar
}
