#!/bin/bash
# Reads MARIADB_ROOT_PASSWORD, _DATABASE, _USER and _PASSWORD, each also as ..._FILE. They apply only
# to an empty volume.
set -e
[[ $1 != -* ]] || set -- mariadbd "$@"
[ "$1" = mariadbd ] || exec "$@"
for name in MARIADB_{ROOT_PASSWORD,DATABASE,USER,PASSWORD}; do
	file=${name}_FILE
	[ -z "${!file}" ] || export "$name=$(<"${!file}")"
	unset "$file"
done
if [ "$(id -u)" = 0 ]; then
	find /var/lib/mysql ! -user mysql -exec chown mysql: {} +
	exec setpriv --reuid mysql --regid mysql --init-groups "$0" "$@"
fi
if [ ! -d /var/lib/mysql/mysql ]; then
	: "${MARIADB_ROOT_PASSWORD:?}" "${MARIADB_DATABASE:?}" "${MARIADB_USER:?}" "${MARIADB_PASSWORD:?}"
	echo "Creating an empty database" >&2
	mariadb-install-db --skip-test-db --skip-name-resolve --auth-root-authentication-method=socket
	mariadbd --bootstrap <<-END
		FLUSH PRIVILEGES;
		ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
		CREATE USER healthcheck@'127.0.0.1';
		CREATE DATABASE $MARIADB_DATABASE;
		GRANT ALL ON $MARIADB_DATABASE.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
	END
fi
exec "$@"
