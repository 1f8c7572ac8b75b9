#!/bin/sh
# Installs swarmbox and starts its service, or upgrades it. Changes nothing before it has checked the
# release's signature and sums. A new host gets the build with OpenSSL, and an upgrade keeps the build.
#	sh install.sh [URL or FOLDER of the release]	SWARMBOX_KEY: the publisher's public key
#							SWARMBOX_BUILD=small: a new host gets that build
set -eu
die() { echo "install.sh: $*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }
get() {
	case $from in
	*://*) if has curl; then curl -fsSL "$from/$1"; else wget -qO- "$from/$1"; fi ;;
	*) cat "$from/$1" ;;
	esac >"$work/$1" || die "cannot get $from/$1"
}
build_of() { if grep -qs 'ECDHE[+]AES128[+]AESGCM' "$1"; then echo openssl; else echo small; fi; }
put() { mkdir -p "${3%/*}"; cat "$work/$2" >"$3.new"; chmod "$1" "$3.new"; sync; mv "$3.new" "$3"; }

main() {
	from=${1:-@URL@} key=${SWARMBOX_KEY:-@KEY@} bin=/usr/local/bin unit='' build=${SWARMBOX_BUILD:-openssl}
	[ "$build" = small ] || [ "$build" = openssl ] || die "SWARMBOX_BUILD must be small or openssl"
	[ -n "$from" ] || die "name the release: sh install.sh URL or FOLDER"
	[ -n "$key" ] || die "this release names no key: if it is signed, set SWARMBOX_KEY to the publisher's public key"
	[ "$(id -u)" = 0 ] || die "only root can install swarmbox"
	[ ! -e /usr/share/doc/swarmbox/copyright ] || die "swarmbox is from a package: upgrade the package"
	has ssh-keygen || die "the signature's check needs ssh-keygen: install openssh-client or openssh-keygen"
	case $(uname -sm) in
	Linux\ x86_64) file=amd64 ;; Linux\ aarch64) file=arm64 ;; Linux\ armv[78]l) file=armv7 ;;
	Linux\ riscv64) file=riscv64 ;; Linux\ i686) file=386 ;;
	*) die "the release has no binary for $(uname -sm)" ;;
	esac
	if [ -d /run/systemd/system ]; then unit=swarmbox.service
	elif [ -x /sbin/procd ]; then unit=swarmbox.procd bin=/usr/bin
	elif has openrc-run; then unit=swarmbox.openrc; fi
	case " @OPENSSL@ " in *" $file "*) ;; *) build=small ;; esac
	for old in $bin/swarmbox /var/lib/swarmbox/swarmbox; do [ ! -e $old ] || build=$(build_of $old); done
	file=swarmbox-linux-$file; [ "$build" = small ] || file=$file-openssl

	umask 022; work=$(mktemp -d); trap 'rm -r "$work"' EXIT
	for name in SHA256SUMS SHA256SUMS.sig $file service.sh $unit; do get "$name"; done
	cd "$work"; echo "swarmbox $key" >signers
	ssh-keygen -Y verify -f signers -I swarmbox -n swarmbox-release -s SHA256SUMS.sig <SHA256SUMS >log 2>&1 ||
		case $? in 255) die "SHA256SUMS does not have the publisher's signature; nothing was installed" ;;
		*) die "this ssh-keygen cannot check signatures: install OpenSSH 8.1 or later; nothing was installed" ;; esac
	for name in $file service.sh $unit; do
		grep -qxF "$(sha256sum "$name")" SHA256SUMS || die "$name has a wrong sum; nothing was installed"
	done

	. ./service.sh
	if [ -e $bin/swarmbox ]; then finish=service_upgrade; else finish=service_enable; fi
	put 755 $file $bin/swarmbox; $bin/swarmbox --install -s $bin
	case $unit in
	*.service) put 644 $unit /usr/local/lib/systemd/system/$unit ;;
	?*) put 755 $unit /etc/init.d/swarmbox ;;
	esac
	$finish
	echo "$($bin/swarmbox --version) is in $bin, as the $build build. A new node needs 'swarmbox init' or 'swarmbox join'."
}
main "$@"	# the last line: half a download runs nothing
