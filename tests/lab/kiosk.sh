# shellcheck shell=bash
# The kiosk: a small project on a lone manager, which is a whole machine. Source it after machines.sh.
#
# Release N has its number in its image, its environment and each kind of file that it mounts. The service
# `web` stores rows in a volume and in a folder, and acknowledges each one after its fsync.
#
#   kiosk_begin WHAT     machines_begin, and a swarm of one from the package
#   kiosk_release N      publishes the image, and writes the files to $KIOSK
#   laptop WORD...       swarmbox on a client, in $KIOSK
#   kiosk_runs           prints the release, if all of its parts agree
#   kiosk_write          stores one more row
#   kiosk_has_rows       succeeds if both places have each acknowledged row

kiosk_begin() {
	command -v docker-registry >/dev/null || { unavailable "$1" "no docker-registry"; lab_end; }
	machines_begin "$1" 0
	kiosk_prepare
	check "the package" "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX" || lab_end
	check "a disk with Docker and git" vms image "$IMAGES/kiosk" docker.io docker-cli git || lab_end
	check "the machine starts" vms up "$IMAGES/kiosk" || lab_end
	needed "a registry" kiosk_start_registry
	needed "the machine installs the package" kiosk_install
	needed "init" on 1 swarmbox init
}

kiosk_prepare() {
	KIOSK=$LAB_TMP/kiosk MACHINE=$(vms ip 1)
	export SHOP_REGISTRY=${MACHINE%.*}.1:5000 SHOP_IMAGES=$LAB_TMP/images # for publish.py
	mkdir -p "$KIOSK"/{site,large} "$SHOP_IMAGES/kiosk" "$LAB_TMP/box/www/cgi-bin"
	: >"$LAB_TMP/acknowledged"
	make_box
	install /dev/stdin "$LAB_TMP/box/www/cgi-bin/do" <<-'END'
		#!/bin/sh
		printf 'Content-Type: text/plain\n\n'
		case $QUERY_STRING in
		release) echo $RELEASE; for file in /version $FILES; do read -r n <$file; echo "${n:-empty:$file}"; done ;;
		/*) cat $QUERY_STRING ;;
		*)
			for file in /volume/rows /site/rows; do echo $QUERY_STRING >>$file || exit; done
			sync /volume/rows /volume /site/rows /site && echo stored
			;;
		esac
	END
	install -D /dev/stdin "$LAB_TMP/bin/ssh" <<-END
		#!/bin/sh
		exec $(command -v ssh) -F /dev/null -i '$IMAGES/kiosk/key' -o StrictHostKeyChecking=no \\
			-o UserKnownHostsFile=/dev/null -o LogLevel=error "\$@"
	END
	git init -q "$KIOSK"
}

kiosk_start_registry() {
	cat >"$LAB_TMP/registry.yml" <<-END
		version: 0.1
		storage: {filesystem: {rootdirectory: '$LAB_TMP/registry'}}
		http: {addr: '$SHOP_REGISTRY'}
	END
	vms x 0 "docker-registry serve '$LAB_TMP/registry.yml' >/dev/null 2>&1 &" &&
		soon vms x 0 "curl -sSf http://$SHOP_REGISTRY/v2/"
}

kiosk_install() {
	put 1 "$LAB_TMP/release/swarmbox-linux-amd64.deb" swarmbox.deb &&
		vms x 1 "echo '{\"insecure-registries\": [\"$SHOP_REGISTRY\"]}' >/etc/docker/daemon.json &&
			systemctl reload docker && dpkg -i swarmbox.deb && sync"
}

kiosk_release() {
	local file image=$SHOP_IMAGES/kiosk
	echo "$1" >"$LAB_TMP/box/version"
	echo '{"Cmd": ["httpd", "-f", "-h", "/www"], "Env": ["PATH=/bin"], "StopSignal": "SIGKILL"}' >"$image/settings.json"
	tar -C "$LAB_TMP/box" -cf "$image/layer.tar" . && sha256sum <"$image/layer.tar" | cut -c-64 >"$image/diff_id" &&
		gzip -f1 "$image/layer.tar" && vms x 0 "python3 -BS '$LAB_TREE/tests/lab/shop/publish.py' kiosk:$1" || return
	for file in small single site/first site/last; do echo "$1" >"$KIOSK/$file"; done
	yes "$1" | head -c 600000 >"$KIOSK/large/file"
	cat >"$KIOSK/compose.yaml" <<END
services:
  back:
    image: $SHOP_REGISTRY/kiosk:$1
    restart: unless-stopped
    environment: {RELEASE: "$1", FILES: /small}
    ports: ["8081:80"]
    volumes: ["./small:/small:ro"]
  web:
    image: $SHOP_REGISTRY/kiosk:$1
    restart: unless-stopped
    depends_on: [back]
    environment: {RELEASE: "$1", FILES: /small /large/file /single /site/first /site/last}
    ports: ["8080:80"]
    volumes: ["./small:/small:ro", "./large:/large:ro", "./single:/single", "./site:/site", "rows:/volume"]
volumes: {rows: {}}
END
	git -C "$KIOSK" add . && git -C "$KIOSK" -c user.name=lab -c user.email=lab@kiosk.test commit -qm "release $1"
}

laptop() {
	vms x 0 "cd '$KIOSK' && PATH='$LAB_TMP/bin':\$PATH SWARMBOX_HOST=ssh://root@$MACHINE \
		exec timeout 600 '$SWARMBOX' $(printf '%q ' "$@")"
}

# kiosk_ask PORT QUERY: sends the query to the kiosk's CGI script at that port.
kiosk_ask() { vms x 0 "curl -sSf -m 20 'http://$MACHINE:$1/cgi-bin/do?$2'"; }

kiosk_runs() {
	local parts
	parts=$(kiosk_ask 8081 release && kiosk_ask 8080 release) && sort -u <<<"$parts" | xargs
}

kiosk_write() {
	local row=${EPOCHREALTIME/[.,]/}
	is stored kiosk_ask 8080 "$row" && echo "$row" >>"$LAB_TMP/acknowledged"
}

# kiosk_lacks FILE: prints the acknowledged rows that are missing from web's FILE.
kiosk_lacks() { kiosk_ask 8080 "$1" >"$LAB_TMP/rows" && { grep -avxFf "$LAB_TMP/rows" "$LAB_TMP/acknowledged" || true; }; }
kiosk_has_rows() { is "" kiosk_lacks /volume/rows && is "" kiosk_lacks /site/rows; }

evidence() {
	vms x 1 'swarmbox health; swarmbox stack history kiosk; swarmbox stack ps --no-trunc kiosk; swarmbox volume ls
		journalctl -q -b -n 60 -u swarmbox -u docker'
}
