# shellcheck shell=bash
# Databases with the labels of docs/reference/backups.md, on images like the official ones. Sourced after lib.sh.
# shellcheck source=tests/lab/postgres.sh
. "$LAB_TREE/tests/lab/postgres.sh"

# manual_labels postgres|mariadb: prints the manual's two labels for dumps, indented for a service's
# `labels`.
manual_labels() {
	sed -n "/^      $1:/,/backup.load/s/^ *swarmbox/      swarmbox/p" "$LAB_TREE/docs/reference/backups.md"
}

# pack_programs PROGRAM...: fills $LAB_TMP/root with busybox's commands, the programs and their
# libraries. The linker's cache locates libraries outside the usual folders.
pack_programs() {
	local root=$LAB_TMP/root libraries
	rm -rf "$root" && mkdir -p "$root"/{bin,etc,usr/local/bin} && install -d -m 1777 "$root/tmp" &&
		install -d -o nobody -m 700 "$root/data" || return
	mapfile -t libraries < <(ldd "$@" 2>/dev/null | grep -o '/[^ ]* ' | tr -d ' ' | sort -u)
	cp -L --parents "$@" "${libraries[@]}" /etc/passwd /etc/group /etc/ld.so.cache "$root" &&
		cp "$(command -v busybox)" "$root/bin" && chroot "$root" /bin/busybox --install -s /bin
}

# import_root NAME I...: imports $LAB_TMP/root on these hosts as the image lab/NAME. Reads the
# image's start script from stdin.
import_root() {
	local i
	install -m 755 /dev/stdin "$LAB_TMP/root/start" || return
	for i in "${@:2}"; do
		tar -C "$LAB_TMP/root" -c . | image_import "$i" -c 'CMD ["/start"]' -c 'USER nobody' -c 'VOLUME /data' \
			-c "ENV PATH=/usr/local/bin:$PG_BIN:/usr/sbin:/usr/bin:/bin" - "lab/$1" || return
	done
}

# dumps_postgres_image I...: gives these hosts lab/postgres, which has the official image's user, VOLUME
# and variables. postgres_entrypoint says how it starts. An import cannot set STOPSIGNAL.
dumps_postgres_image() {
	local i root=$LAB_TMP/root data=/var/lib/postgresql/data
	pack_programs "$PG_BIN"/{postgres,initdb,pg_dump,pg_restore,pg_isready,psql} /usr/bin/setpriv \
		"${PG_BIN%/bin}"/lib/{plpgsql,dict_snowball}.so &&
		cp -rL --parents /usr/share/postgresql/*/{*.*,extension,timezonesets,tsearch_data} \
			/usr/share/zoneinfo/UTC "$root" &&
		install -d -o 999 -g 999 -m 1777 "$root$data" "$root/var/run/postgresql" &&
		mkdir "$root/docker-entrypoint-initdb.d" &&
		install "$LAB_TREE/tests/lab/postgres_entrypoint" "$root/usr/local/bin/docker-entrypoint.sh" || return
	printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/var/lib/postgresql:/bin/sh >"$root/etc/passwd"
	printf '%s\n' root:x:0: postgres:x:999: >"$root/etc/group"
	for i; do
		tar -C "$root" --numeric-owner -c . | image_import "$i" -c 'ENTRYPOINT ["docker-entrypoint.sh"]' \
			-c 'CMD ["postgres"]' -c "VOLUME $data" -c 'EXPOSE 5432' \
			-c "ENV PATH=/usr/local/bin:$PG_BIN:/usr/bin:/bin PGDATA=$data" - lab/postgres || return
	done
}

dumps_mariadb_image() {
	pack_programs /usr/sbin/mariadbd /usr/bin/{mariadb,mariadb-dump,mariadb-install-db,my_print_defaults,resolveip} &&
		cp -r --parents /usr/share/m{ysql,ariadb} "$LAB_TMP/root" 2>/dev/null
	mkdir -p "$LAB_TMP/root/etc/mysql/conf.d" && echo '!includedir /etc/mysql/conf.d/' >"$LAB_TMP/root/etc/my.cnf"
	import_root mariadb "$@" <<-'END'
		#!/bin/sh -e
		options="--datadir=/data --socket=/tmp/socket --innodb-log-file-size=8M --skip-name-resolve"
		[ -e /data/mysql ] || sh /usr/bin/mariadb-install-db --force --auth-root-authentication-method=normal $options
		echo "create database if not exists $MARIADB_DATABASE;
			alter user root@'127.0.0.1' identified by '$MARIADB_ROOT_PASSWORD';" >/tmp/init
		exec mariadbd $options --init-file=/tmp/init
	END
}
