#!/bin/bash
# The binary of `make TLS=openssl`: lb's tests alone, TLS 1.3, its place in a release, and upgrades.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { skip "the build with OpenSSL" "only on amd64"; lab_end; }
# shellcheck source=tests/lab/balancer/alone.sh
. "$here/alone.sh"
lab_begin 2
built=$(realpath -m "${BUILD:-$LAB_TREE/build}")/cross
amd64=$built/amd64/openssl/swarmbox
release=$LAB_TMP/release

pack() {
	SOURCE_DATE_EPOCH=1700000000 "$LAB_TREE/tools/release/pack" "$release" 1.2.3 "amd64=$SWARMBOX" \
		"amd64-openssl=$built/amd64/openssl/swarmbox" "arm64-openssl=$built/arm64/openssl/swarmbox"
}

for arch in amd64 arm64; do
	check "it builds for $arch" "$LAB_TREE/tools/release/cross" $arch openssl/swarmbox || lab_end
done
check "TLS 1.3" alone openssl "$amd64"
SWARMBOX=$built/amd64/openssl/swarmbox HAS_OPENSSL=1 check "as a client" bash "$here/../security/test_https.sh"
check "ACME" alone automatic "$amd64"
check "ciphers and certificates" alone tls "$amd64"
check "HTTP, PROXY headers, hostile clients" alone protocol "$amd64"
check "HTTP/2" alone multiplex "$amd64"
check "a release" pack
check "has both binaries" has 'arm64-openssl$' cat "$release/SHA256SUMS"
check "but no packages of them" not has 'openssl\.(deb|apk|ipk)$' ls "$release"
check "its SBOM names OpenSSL" has 'pkg:deb/debian/openssl@3.5' cat "$release/swarmbox.cdx.json"
check "and so do its licences" has 'OpenSSL Project' cat "$release/LICENSES"

# ---- an upgrade keeps it ----

old=${BUILD:-$LAB_TREE/build}/$RELEASE
check "the last release builds" "$here/../previous" "$RELEASE" || lab_end
check "  also with OpenSSL" "$here/../previous" "$RELEASE" openssl/swarmbox || lab_end
# both VERSION: makes a folder with both builds of that version.
both() {
	mv "$(SWARMBOX=$built/amd64/openssl/swarmbox version_new "$1")" "$LAB_TMP/$1/swarmbox-openssl" &&
		version_new "$1" >/dev/null
}
stores() { x "$1" cmp /var/lib/swarmbox/swarmbox "$LAB_TMP/$2"; }
both one && both two
SWARMBOX=$old/build/swarmbox check "a manager of that release" sb 1 init --advertise-addr "$(address 1)"
SWARMBOX=$old/build/openssl/swarmbox check "and a worker with OpenSSL" \
	join 2 --token "$(token 1 worker)" "$(address 1)"
check "  which is ready" eventually 20 has 'h2 +Ready' sb 1 node ls
for version in one two; do
	check "an upgrade with both binaries" sb 1 upgrade "$LAB_TMP/$version"/*
	check "  gives the manager the usual one" stores 1 $version/swarmbox
	check "  and the worker the one with OpenSSL" stores 2 $version/swarmbox-openssl
done
check "without that one, nothing begins" fails 'h2 needs a binary for x86_64 with OpenSSL' \
	sb 1 upgrade "$LAB_TMP/one/swarmbox"
lab_end
