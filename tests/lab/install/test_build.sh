#!/bin/bash
# The source archive builds without a network and as an ordinary user: with gcc, with clang and a
# packager's flags, with the system's libraries, and for another processor.
. "$(dirname "$0")/../lib.sh"
lab_begin 0
T=$LAB_TMP
tree=$T/swarmbox-1.2.3

dist() {
	make -s -C "$LAB_TREE" dist VERSION=1.2.3 BUILD="$T/dist" && tar -xf "$T"/dist/*.tar.gz -C "$T" &&
		chmod 755 "$T" && chown -R nobody "$tree"
}
# Provides compilers in the test's folder, because root's own may be where other users cannot read
# it.
compilers() { export PINNED=$T/pinned && programs=$("$LAB_TREE/tools/toolchain"):$("$LAB_TREE/tools/toolchain" arm64); }
as_user() {
	unshare -n setpriv --reuid nobody --regid nogroup --clear-groups env -i -C "$tree" \
		PATH="$programs:/usr/bin:/bin" "$@"
}
build() { as_user make -s -j"$(nproc)" WERROR=1 BUILD="$1" DEPS="$1/deps" "${@:2}"; }
cli() { "$LAB_TREE/tests/cli/run" "$tree/$1/swarmbox"; }
# Runs a lab with that build. There the daemon encrypts files, generates keys and uses TLS, and the
# helpers run with their system call filters.
swarm() { SWARMBOX=$tree/$1/swarmbox LAB_NAME=${LAB_NAME:-labtest}-b bash "$LAB_TREE/tests/lab/services/test_stack.sh"; }
producers() { readelf --debug-dump=info "$tree/$1/swarmbox.debug" | sed -n 's/.*DW_AT_producer.*: //p' | sort -u; }

check "make dist" dist || lab_end
check "GCC 16" compilers || lab_end

check "gcc builds it" build gcc
check "with the archive's version" is "swarmbox 1.2.3" "$tree/gcc/swarmbox" --version
check "as a static program" not has 'INTERP|NEEDED' readelf -ld "$tree/gcc/swarmbox"
check "whose commands work" cli gcc

check "clang builds it" build clang CC=clang-22 CPPFLAGS=-DFROM_CPPFLAGS CFLAGS=-grecord-command-line \
	LDFLAGS=-Wl,--defsym=from_ldflags=0
check "all of it" not has 'GNU C' producers clang
check "with CPPFLAGS and CFLAGS" has 'FROM_CPPFLAGS.*/raft/' producers clang
check "also the libraries" has 'FROM_CPPFLAGS.*cJSON.c' producers clang
check "and with LDFLAGS" has from_ldflags nm "$tree/clang/swarmbox.debug"
check "its commands work" cli clang
check "and its swarm" swarm clang

check "the system's libraries serve, too" build system SYSTEM_LIBS=1
check "instead of ours" test ! -e "$tree/system/deps"
check "as shared libraries" has 'NEEDED.*libbearssl' readelf -d "$tree/system/swarmbox"
check "its commands work" cli system
check "and its swarm" swarm system

check "a cross compiler builds it, with a distribution's -flto" build arm CC=aarch64-linux-gnu-gcc \
	CFLAGS='-flto=auto -ffat-lto-objects'
check "make install remembers that" build arm install DESTDIR="$tree/root"
check "it installs the other processor's binary" has AArch64 readelf -h "$tree/root/usr/local/bin/swarmbox"
check "its links" is swarmbox readlink "$tree/root/usr/local/bin/swarmbox-machine"
check "and the manual" test -s "$tree/root/usr/local/share/man/man1/swarmbox-service-create.1"
touch "$tree/root/usr/local/bin/swarmbox-linux-amd64"
check "make uninstall" build arm uninstall DESTDIR="$tree/root"
check "removes the links, and no other binary" is swarmbox-linux-amd64 ls "$tree/root/usr/local/bin"
lab_end
