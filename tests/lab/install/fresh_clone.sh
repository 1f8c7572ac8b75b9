# shellcheck shell=bash
# A fresh clone on a bare Debian, for the newcomer's test and benchmark. GCC names the compiler's folder bin.
. "$LAB_TREE/tests/lab/bare.sh"
# bare RELEASE PACKAGE...: host 1 is that Debian, with make, a clone of our sources and the libraries'
# tarballs. Its archive offers only the packages that `make check` asks for.
bare() {
	local offered
	offered="$("$LAB_TREE/tools/packages" --list | grep -v ^docker | xargs) ${*:2}"
	bare_system "bare-$1" "$1" "dbus git make systemd-sysv" "$offered" && bare_boot 1 && x 1 mkdir /origin &&
		(cd "$LAB_TREE" && git ls-files -z --cached --others --exclude-standard | tar --null -T - -c) |
		x 1 tar -C /origin -xo && x 1 sh -ec 'cd /origin; git init -q; git add -Af
			git -c user.name=lab -c user.email=lab@example.org commit -qm tree
			git clone -q file:///origin /src; mkdir -p /src/build/deps' &&
		(cd "$LAB_TREE" && tar -C "${DEPS:-build/deps}" -c src) | x 1 tar -C /src/build/deps -x
}
# Runs a command as in a new login: without the variables of the make that runs this test, and in
# the host's cgroup namespace. Otherwise a daemon there would not find the cgroups of its
# containers.
as_root() {
	x 1 nsenter -t 1 -C env -i -C /src HOME=/root PATH="$GCC:/usr/local/bin:/usr/sbin:/usr/bin" "$@"
}
bring_compiler() { tar -cP "${GCC%/bin}" | x 1 tar -xP; }
