#!/bin/bash
# An upgrade keeps each node's kind of build, even if the last release's command runs it. --build
# changes the kind.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 2
build=$(realpath "${BUILD:-$LAB_TREE/build}")
old=$build/$RELEASE/build
small=swarmbox-linux-amd64

# release VERSION: makes a folder with both builds of that version, under a release's names.
release() {
	mv "$(SWARMBOX=$build/openssl/swarmbox version_new "$1")" "$LAB_TMP/$1/$small-openssl" &&
		mv "$(version_new "$1")" "$LAB_TMP/$1/$small"
}
stores() { x "$1" cmp /var/lib/swarmbox/swarmbox "$LAB_TMP/$2"; }
tls13() { x 0 curl -sSk -m 10 --tlsv1.3 --connect-to "::$("$LAB" ip 1):" https://shop.test; }

check "the last release builds with OpenSSL" "$here/../previous" "$RELEASE" openssl/swarmbox || lab_end
release one && release two
SWARMBOX=$old/swarmbox check "a manager of that release" sb 1 init --advertise-addr "$(address 1)"
SWARMBOX=$old/openssl/swarmbox check "and a worker with OpenSSL" \
	join 2 --token "$(token 1 worker)" "$(address 1)"
SWARMBOX=$old/swarmbox check "  which is ready" eventually 20 has 'h2 +Ready' sb 1 node ls
SWARMBOX=$old/swarmbox check "an upgrade by its command" sb 1 upgrade "$LAB_TMP/one"/*
check "  gives the manager the small build" stores 1 one/$small
check "  and the worker the one with OpenSSL" stores 2 one/$small-openssl
check "without that file, nothing begins" fails 'h2 needs a binary for x86_64 with OpenSSL' \
	sb 1 upgrade "$LAB_TMP/two/$small"
check "nor without the other" fails 'h1 needs a binary for x86_64 without OpenSSL' \
	sb 1 upgrade "$LAB_TMP/two/$small-openssl"
check "an upgrade by today's command" sb 1 upgrade "$LAB_TMP/two"/*
check "  keeps the small build" stores 1 two/$small
check "  and OpenSSL" stores 2 two/$small-openssl

openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site \
	-addext subjectAltName=DNS:shop.test -keyout - 2>/dev/null >"$LAB_TMP/site"
check "a certificate" sb 1 secret create site "$LAB_TMP/site"
check "a route that requires TLS 1.3" eventually 20 sb 1 service create -d --name shop \
	-l swarmbox.http.host=shop.test -l swarmbox.http.port=80 -l swarmbox.http.certificate=site \
	-l swarmbox.http.require-tls13=true lab/box httpd -f
check "  health names the small manager" eventually 30 has 'route shop refuses clients: require-tls13' \
	eval 'sb 1 health || :'
check "  which refuses TLS 1.2" fails 'handshake failure' \
	x 0 curl -sSk -m 10 --connect-to "::$("$LAB" ip 1):" https://shop.test
check "the builds change within a version" has 'h1 .*two -> two with OpenSSL +done' \
	sb 1 upgrade --build openssl "$LAB_TMP/two"/*
check "  and lb has TLS 1.3" eventually 30 has 'Not Found' tls13
check "  so health is content" eventually 30 not has require-tls13 eval 'sb 1 health || :'
check "the worker changes back" sb 1 upgrade --build small --node h2 "$LAB_TMP/two"/*
check "  to the small build" stores 2 two/$small
lab_end
