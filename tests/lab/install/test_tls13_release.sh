#!/bin/bash
# A release installs the build with OpenSSL: lb, the page and web hooks of its package have TLS 1.3.
# TESTSSL=1 also prints what testssl.sh finds at lb's port.
# shellcheck disable=SC2016 # for inner shells, and rules have backticks
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { skip "a release with OpenSSL" "only on amd64"; lab_end; }
with_openssl=$(realpath "${BUILD:-$LAB_TREE/build}/openssl/swarmbox") small=$SWARMBOX
file=swarmbox-linux-amd64
lab_begin 1
client=$("$LAB_TREE/tools/pinned" openssl 2>&1) || { unavailable "OpenSSL's client" "$client"; lab_end; }
cd "$LAB_TMP" || exit 1

pack() {
	KEY=key SOURCE_DATE_EPOCH=1700000000 "$LAB_TREE/tools/release/pack" release 1.2.3 \
		"amd64=$small" "amd64-openssl=$with_openssl"
}
# install_to FOLDER: runs install.sh, which sees the folder as /usr/local and finds no init system.
install_to() {
	mkdir -p "$1" && unshare -m sh -c 'mount --bind "$0" /usr/local &&
		for d in /run /usr/sbin /usr/share/doc /etc/systemd /var/lib; do mount -t tmpfs none $d || exit; done
		sh release/install.sh release' "$1"
}
is_installed() { install_to "$1" && cmp "$2" "$1/bin/swarmbox"; }
is_packed() { tar -xzOif "release/$file.$1" usr/bin/swarmbox | cmp - "$with_openssl"; }
is_in_ipk() { tar -xzOf "release/$file.ipk" ./data.tar.gz | tar -xzO ./usr/bin/swarmbox | cmp - "$with_openssl"; }
is_in_image() {
	d 1 load -i "$LAB_TMP/release/swarmbox-image.tar" &&
		d 1 cp "$(d 1 create swarmbox:1.2.3-amd64 || d 1 create swarmbox:1.2.3):/swarmbox" - | tar -xO |
		cmp - "$with_openssl"
}

ssh-keygen -q -t ed25519 -N '' -f key
check "a release" pack || lab_end
check "publishes the small binary" cmp "$small" release/$file
check "and the one with OpenSSL" cmp "$with_openssl" release/$file-openssl
check "its SBOM names OpenSSL" has 'pkg:deb/debian/openssl@3.5' cat release/swarmbox.cdx.json
check "and so do its licences" has 'OpenSSL Project' cat release/LICENSES
check "Alpine's package has OpenSSL" is_packed apk
check "OpenWrt's, too" is_packed openwrt.apk
check "  also for opkg" is_in_ipk
check "and the image" is_in_image
check "install.sh gives a new host OpenSSL" is_installed usual "$with_openssl"
SWARMBOX_BUILD=small check "  or on request the small build" is_installed little "$small"
check "  which an upgrade keeps" is_installed little "$small"
SWARMBOX_BUILD=tiny check "  it refuses another name" fails 'must be small or openssl' install_to other

# ---- a node from Debian's package ----

check "Debian's package unpacks" dpkg-deb -x release/$file.deb package || lab_end
SWARMBOX=$LAB_TMP/package/usr/bin/swarmbox
# shake PORT NAME OPTION...: a handshake from outside, and a request.
shake() {
	printf 'GET / HTTP/1.0\r\nHost: %s\r\n\r\n' "$2" |
		x 0 timeout 20 "$client" s_client -ign_eof -connect "$("$LAB" ip 1):$1" -servername "$2" "${@:3}" 2>&1
	true
}
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop.test \
	-addext subjectAltName=DNS:shop.test,DNS:new.test,IP:127.0.0.1 -keyout - 2>/dev/null >site
echo 'tls: { options: { modern: { minVersion: VersionTLS13 } } }' >dynamic.yml
cat >shop.yml <<'END'
services:
  web:
    image: lab/box
    command: sh -c 'echo welcome >/tmp/index.html; exec httpd -f -h /tmp'
    labels:
      traefik.enable: "true"
      traefik.http.services.web.loadbalancer.server.port: "80"
      traefik.http.routers.shop.rule: Host(`shop.test`)
      traefik.http.routers.shop.tls: "true"
      traefik.http.routers.new.rule: Host(`new.test`)
      traefik.http.routers.new.tls.options: modern@file
END
cat >hook.py <<'END'
import http.server, ssl, sys

class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.minimum_version = ssl.TLSVersion.TLSv1_3
context.load_cert_chain(sys.argv[1])
server = http.server.HTTPServer(("127.0.0.1", 8099), Hook)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
END
x 1 python3 "$LAB_TMP/hook.py" "$LAB_TMP/site" >hook.log 2>&1 &
disown

check "init" x 1 env SSL_CERT_FILE="$LAB_TMP/site" "$SWARMBOX" init --traefik-labels follow \
	--advertise-addr "$(address 1)"
check "a certificate" sb 1 secret create site "$LAB_TMP/site"
check "Traefik's file" sb 1 config create dynamic "$LAB_TMP/dynamic.yml"
check "the settings" sb 1 swarm update --traefik-cert site --traefik-config dynamic --web \
	--web-addr 0.0.0.0:2378 --notify https://127.0.0.1:8099/
check "a stack" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
check "its site answers" eventually 40 has '^welcome' shake 443 shop.test
check "the page answers" eventually 10 has '^HTTP/1.1 ' shake 2378 shop.test
for port in 443 2378; do
	check "port $port has TLS 1.3" has '^New, TLSv1.3' shake $port shop.test
	check "  with the post-quantum key exchange" has 'TLS1.3 group: X25519MLKEM768' shake $port shop.test
	check "  and TLS 1.2" has '^New, TLSv1.2' shake $port shop.test -tls1_2
	check "  with the extended master secret" has 'Extended master secret: yes' shake $port shop.test -tls1_2
done
check "a router with minVersion serves TLS 1.3" has '^welcome' shake 443 new.test
check "  and refuses TLS 1.2" has 'alert protocol version' shake 443 new.test -tls1_2
check "a web hook may require TLS 1.3" eventually 10 has accepted sb 1 health --test-alert

if [ -n "${TESTSSL:-}" ] && testssl=$("$LAB_TREE/tools/pinned" testssl); then
	x 0 env TESTSSL_INSTALL_DIR="${testssl%/usr/bin/*}/etc/testssl" "$testssl" --quiet --color 0 \
		--warnings off --nodns none --openssl "$client" --ip "$("$LAB" ip 1)" shop.test:443
fi
lab_end
