#!/bin/bash
# The binary of `make TLS=openssl`: lb's tests alone, TLS 1.3, and its place in a release.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/lib.sh"
only_slow "the build with OpenSSL"
[ "$(uname -m)" = x86_64 ] || { skip "the build with OpenSSL" "only on amd64"; lab_end; }
lab_begin 0
built=$(realpath -m "${BUILD:-$LAB_TREE/build}")/cross
release=$LAB_TMP/release

alone() {
	SWARMBOX=$built/amd64/openssl/swarmbox PYTHONPATH=$here/balancer unshare -n -p -f --kill-child \
		--mount-proc sh -c "ip link set lo up && python3 -B -W ignore -m unittest $1"
}
pack() {
	SOURCE_DATE_EPOCH=1700000000 "$LAB_TREE/tools/release/pack" "$release" 1.2.3 "amd64=$SWARMBOX" \
		"amd64-openssl=$built/amd64/openssl/swarmbox" "arm64-openssl=$built/arm64/openssl/swarmbox"
}

for arch in amd64 arm64; do
	check "it builds for $arch" "$LAB_TREE/tools/release/cross" $arch openssl/swarmbox || lab_end
done
check "TLS 1.3" alone openssl
check "ciphers and certificates" alone tls
check "HTTP, PROXY headers, hostile clients" alone protocol
check "HTTP/2" alone multiplex
check "a release" pack
check "has both binaries" has 'arm64-openssl$' cat "$release/SHA256SUMS"
check "but no packages of them" not has 'openssl\.(deb|apk|ipk)$' ls "$release"
check "its SBOM names OpenSSL" has 'pkg:deb/debian/openssl@3.5' cat "$release/swarmbox.cdx.json"
check "and so do its licences" has 'OpenSSL Project' cat "$release/LICENSES"
lab_end
