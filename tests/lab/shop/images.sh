# shellcheck shell=bash
# Makes the shop's images and dependencies from this machine's programs. Sourced by shop.sh.
#
# An image is a folder for publish.py. Each recipe works in the current folder.
# shellcheck source=tests/lab/dumps.sh
. "$LAB_TREE/tests/lab/dumps.sh"
SHOP_NGINX=/usr/sbin/nginx
SHOP_PATH=PATH=/usr/local/bin:$PG_BIN:/usr/sbin:/usr/bin:/bin

# shop_pack NAME [ARCHIVE]: makes an image from the archive, or from pack_programs' folder. Reads
# its settings from stdin.
shop_pack() {
	local archive=${2:-$LAB_TMP/root.tar}
	[ $# = 2 ] || tar -C "$LAB_TMP/root" --numeric-owner -cf "$archive" . || return
	mkdir "$1" && cat >"$1/settings.json" && sha256sum <"$archive" | cut -c-64 >"$1/diff_id" &&
		gzip "-n$((SHOP_MB ? 6 : 1))" <"$archive" >"$1/layer.tar.gz" && rm "$archive"
}

# shop_fill FOLDER NAME SOURCE...: adds uncompressed files in opt/NAME, until FOLDER has half of SHOP_MB.
shop_fill() {
	local missing=$((SHOP_MB * 500000 - $(du -sb "$1" | cut -f1)))
	[ $missing -gt 0 ] || return 0
	mkdir -p "$1/opt/$2" && find "${@:3}" -type f -size -8M ! -name '*.gz' -printf '%p\t%s\n' | LC_ALL=C sort |
		awk -F'\t' -v left=$missing 'left > 0 { print $1; left -= $2 } END { exit left > 0 }' |
		xargs -d'\n' cp --parents -t "$1/opt/$2" && return
	echo "SHOP_MB=$SHOP_MB: cannot copy $missing bytes from ${*:3}" >&2
	return 1
}

shop_make_base() {
	pack_programs && mkdir "$LAB_TMP/root/www" && shop_fill "$LAB_TMP/root" system /usr/lib/*-linux-gnu* &&
		shop_pack base <<-END
			{"Cmd": ["sh"], "Env": ["$SHOP_PATH"]}
		END
}

shop_make_vendor() {
	pack_programs "$PG_BIN/psql" && mkdir vendor && mv "$LAB_TMP"/root/{lib*,usr} vendor &&
		shop_fill vendor packages /usr/lib/python3* /usr/share
}

shop_make_nginx() {
	pack_programs $SHOP_NGINX && mkdir -p "$LAB_TMP"/root/{etc,var/lib,var/log}/nginx && shop_pack nginx <<-END
		{"Cmd": ["nginx", "-g", "daemon off;"], "Env": ["$SHOP_PATH"], "ExposedPorts": {"80/tcp": {}},
		"StopSignal": "SIGQUIT"}
	END
}

# shellcheck disable=SC2119 # without a host, it only makes the files
shop_make_postgres() {
	local data=/var/lib/postgresql/data
	dumps_postgres_image && shop_pack postgres <<-END
		{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "Env": ["$SHOP_PATH", "PGDATA=$data"],
		"Volumes": {"$data": {}}, "ExposedPorts": {"5432/tcp": {}}, "StopSignal": "SIGINT"}
	END
}

# shellcheck disable=SC2119 # likewise
shop_make_restic() {
	restic_image && shop_pack restic "$LAB_TMP/restic-image.tar" <<-END
		{"Entrypoint": ["/usr/bin/restic"], "Env": ["$SHOP_PATH"]}
	END
}

shop_recipe() {
	cat "$LAB_TREE"/tests/lab/{shop/images.sh,dumps.sh,restic.sh,postgres_entrypoint}
	stat -Lc '%s %Y' "$PG_BIN"/{postgres,psql} $SHOP_NGINX "$RESTIC" "$(command -v busybox)" /usr/bin/ssh
	echo "$SHOP_MB"
}

# shop_make_images: sets SHOP_IMAGES to a folder with all the shop's images. Labs with the same
# recipe share the folder.
shop_make_images() {
	SHOP_IMAGES=$(realpath -m "${BUILD:-$LAB_TREE/build}")/shop/$(shop_recipe | sha256sum | cut -c-16)
	mkdir -p "${SHOP_IMAGES%/*}" && (
		set -o pipefail
		umask 022
		flock 9 || exit
		[ ! -d "$SHOP_IMAGES" ] || exit 0
		rm -rf "$SHOP_IMAGES.new" && mkdir "$SHOP_IMAGES.new" && cd "$SHOP_IMAGES.new" || exit
		for part in base vendor nginx postgres restic; do "shop_make_$part" || exit; done
		mv "$SHOP_IMAGES.new" "$SHOP_IMAGES"
	) 9>"$SHOP_IMAGES.lock"
}
