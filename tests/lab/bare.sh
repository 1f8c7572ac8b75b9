# shellcheck shell=bash
# Sourced by lab tests that need a minimal Debian, after lab_begin. The lab has no way out, so such a
# system brings a small archive of the packages that a test may install.

# bare_system FOLDER RELEASE INSTALLED OFFERED: bootstraps that Debian below the build's folder, unless
# it is there, and sets LAB_ROOT. INSTALLED and OFFERED are lists of packages, separated by blanks.
bare_system() {
	export LAB_ROOT=${BUILD:-$LAB_TREE/build}/$1
	[ "$(cat "$LAB_ROOT/opt/offered" 2>/dev/null)" != "$3: $4" ] || return 0
	cat >"$LAB_TMP/archive" <<'END'
set -e
[ -n "$2" ] || exit 0
mkdir -p "$1/opt/archive/partial"
chroot "$1" apt-get -qq install --download-only --no-install-recommends -o Dir::Cache::Archives=/opt/archive $2
cd "$1/opt/archive"
for deb in *.deb; do
	dpkg-deb --field "$deb"
	printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(wc -c <"$deb")" "$(sha256sum <"$deb")"
done >Packages
END
	rm -rf --one-file-system "$LAB_ROOT"
	"$LAB_TREE/tools/bootstrap" "$2" "$LAB_ROOT" --include="${3// /,}" \
		--customize-hook="sh $LAB_TMP/archive \"\$1\" '$4'" && echo "$3: $4" >"$LAB_ROOT/opt/offered"
}

# bare_boot N: starts N hosts from the system that bare_system has built. Their apt uses the package
# archive in /opt/archive.
bare_boot() {
	local i
	"$LAB" down && "$LAB" up "$1" || return
	for i in $(seq "$1"); do
		eventually 120 has '^(running|degraded)$' x "$i" systemctl is-system-running &&
			x "$i" sh -c 'echo "deb [trusted=yes] file:/opt/archive ./" >/etc/apt/sources.list' || return
	done
}

# bare_with_docker: the next lab's hosts are a minimal Debian 12 with systemd and Docker. OpenRC's packages lie in /opt.
bare_with_docker() {
	export LAB_INIT=systemd LAB_ROOT=${BUILD:-$LAB_TREE/build}/debian-root
	(
		flock 9 # two labs use it
		[ ! -d "$LAB_ROOT" ] || exit 0
		rm -rf --one-file-system "$LAB_ROOT.new"
		# shellcheck disable=SC2016 # the hook's own shell expands it
		unshare -m mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=minbase \
			--include=busybox,curl,docker.io,iproute2,iptables,openssh-server,systemd-sysv \
			--customize-hook='cd "$1/opt" && apt-get download openrc librc1 libeinfo1' \
			bookworm "$LAB_ROOT.new" && mv "$LAB_ROOT.new" "$LAB_ROOT"
	) 9>"$LAB_ROOT.lock"
}
