#!/bin/bash
# A release of the tested binary has the same bytes each time, and install.sh refuses a forged release.
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { skip "a release" "only on amd64"; lab_end; }
lab_begin 0
cd "$LAB_TMP" || exit 1
binary=swarmbox-linux-amd64

pack() { KEY=key SOURCE_DATE_EPOCH=1700000000 "$LAB_TREE/tools/release/pack" "$1" "${2:-0.4}" "amd64=${3:-$SWARMBOX}"; }
# Runs the true install.sh on a folder. The script sees ./local as /usr/local, and no init system.
install_from() {
	unshare -m sh -c 'mount --bind local /usr/local && for d in /run /usr/sbin /usr/share/doc /etc/systemd; do
		mount -t tmpfs none $d || exit; done; sh good/install.sh "$0"' "$1"
}
forged() { rm -rf bad && cp -r good bad && (cd bad && eval "$1") && install_from bad; }
libraries() { python3 -c 'import json; print(*(c["name"] for c in json.load(open("good/swarmbox.cdx.json"))
	["components"] if c.get("version")))'; }
build_id() { readelf -n "$1" | grep 'Build ID'; }
symbols_id() { zcat good/$binary.debug.gz >symbols && nm symbols | grep ' main$' >/dev/null && build_id symbols; }
package_files() { case $1 in *.deb) dpkg-deb -c "$1" ;; *) tar -tzif "$1" ;; esac; }

mkdir local
for key in key other; do ssh-keygen -q -t ed25519 -N '' -f $key; done
check "a release" pack good
umask 077
TZ=EAST-13 check "once more" pack again
check "has the same bytes" diff -r good again
check "the sums are right" env -C good sha256sum -c SHA256SUMS
check "the binary runs under its published name" good/$binary --version
check "dpkg reads the package" is 0.4 dpkg-deb -f good/$binary.deb Version
check "a commit before the release" pack early 0.4-dev.0123abcd.dirty "$PWD/good/$binary"
early=$(dpkg-deb -f early/$binary.deb Version)
check "sorts before it" dpkg --compare-versions "$early" lt 0.4
check "and after the packages without a number" dpkg --compare-versions "$early" gt 0.0.0.1800000000
check "for apk, too" has '^pkgver = 0.4_pre1700000000-r0$' tar -xzOf early/$binary.apk .PKGINFO
for format in deb apk; do
	check "the .$format has the manual" has '/doc/swarmbox/docs/tutorial.md$' package_files "good/$binary.$format"
done
check "the SBOM has the libraries" is "bearssl cjson libsodium libtomcrypt libyaml musl nghttp2 zlib" libraries
for author in 'Tatsuhiro Tsujikawa' 'Jean-loup Gailly'; do
	check "the licences name $author" has "$author" cat good/LICENSES
done
check "the symbols have the binary's build id" is "$(build_id "$SWARMBOX")" symbols_id
check "install.sh has less than 60 lines" test "$(wc -l <good/install.sh)" -lt 60
check "it refuses a changed binary" fails "$binary has a wrong sum" forged "echo >>$binary"
check "a changed script" fails "service.sh has a wrong sum" forged "echo >>service.sh"
check "changed sums" fails "publisher's signature" forged "echo >>$binary; sha256sum swarm* serv* >SHA256SUMS"
check "another key" fails "publisher's signature" \
	forged "rm *.sig; ssh-keygen -q -Y sign -n swarmbox-release -f ../other SHA256SUMS"
check "a signature for another purpose" fails "publisher's signature" \
	forged "rm *.sig; ssh-keygen -q -Y sign -n git -f ../key SHA256SUMS"
check "no signature" has "SHA256SUMS.sig" forged "rm *.sig"
check "a signature that is none" fails "publisher's signature" forged "echo junk >SHA256SUMS.sig"
# Before OpenSSH 8.1, -Y was as unknown as -! is.
mkdir old
printf '#!/bin/sh\nexec %s -!\n' "$(command -v ssh-keygen)" >old/ssh-keygen
chmod +x old/ssh-keygen
PATH=$PWD/old:$PATH check "an old ssh-keygen is named" fails "install OpenSSH 8.1 or later" install_from good
check "and has installed nothing" is "" ls local
check "it installs the true release" has "no daemon runs" install_from good
check "with its binary" cmp "$SWARMBOX" local/bin/swarmbox
lab_end
