#!/bin/bash
set -eo pipefail
if [[ $1 = apache2* && ! -e index.php ]]; then
	echo "Copying WordPress to $PWD" >&2
	tar -C /usr/share/wordpress --owner www-data --group www-data -ch . | tar -x
fi
exec "$@"
