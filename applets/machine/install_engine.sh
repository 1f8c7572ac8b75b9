# shellcheck shell=sh
# Installs or upgrades a host's container engine: the function `engine`. Runs as root.
#
# Each script for a host begins with this file (script.h), so it also has the common helpers. The
# caller sets these variables before:
#   install_url  a script that installs the engine; empty: the distribution's package does
#   upgrade      "upgrade" also replaces an engine that exists; else empty
# shellcheck disable=SC2154 # those variables

set -eu
umask 022
export LC_ALL=C DEBIAN_FRONTEND=noninteractive PATH="$PATH:/usr/sbin:/sbin:/usr/local/bin"
changed='' ID=unknown
# shellcheck source=/dev/null
[ ! -r /etc/os-release ] || . /etc/os-release
say() { echo "== $*"; }
die() { echo "$*" >&2; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }

# Repeats a package manager's command for 5 minutes while another program has the lock.
pkg() {
	for n in $(seq 100); do
		out=$("$@" 2>&1) && return
		case $out in *' lock'*) ;; *) break ;; esac
		[ "$n" != 1 ] || say 'Waiting for the package manager...'
		sleep 3
	done
	die "$out"
}

get() {
	if has curl; then curl -fsSL "$1" -o "$2"; else wget -qO "$2" "$1"; fi ||
		die "cannot get $1"
}

# Installs buildx by the package manager's command in the arguments. A system without the package
# keeps the classic builder.
buildx() { (pkg "$@") 2>/dev/null || say 'This system offers no buildx.'; }

# Installs or upgrades the distribution's engine; the RHEL family has none. Debian 13 has the client
# in another package. Flatcar's engine is a part of its system.
packages() {
	case " $ID ${ID_LIKE:-} " in
	*' debian '*|*' ubuntu '*|*' raspbian '*)
		pkg apt-get -q update
		# shellcheck disable=SC2046 # one word or none
		set -- docker.io $(apt-cache pkgnames docker-cli | grep -x docker-cli)
		! dpkg -s docker-ce >/dev/null 2>&1 || set -- docker-ce docker-ce-cli
		pkg apt-get -qy install --no-install-recommends "$@" apparmor ca-certificates
		if [ "$1" = docker-ce ]; then set -- docker-buildx-plugin; else set -- docker-buildx; fi
		buildx apt-get -qy install --no-install-recommends --no-remove "$1" ;;
	*' amzn '*) pkg yum -y "$verb" docker ;;
	*' rhel '*|*' centos '*|*' ol '*)
		get https://download.docker.com/linux/centos/docker-ce.repo \
			/etc/yum.repos.d/docker-ce.repo
		pkg yum -y "$verb" docker-ce; buildx yum -y "$verb" docker-buildx-plugin ;;
	*' fedora '*) pkg dnf -y "$verb" moby-engine; buildx dnf -y "$verb" docker-buildx ;;
	*' alpine '*) pkg apk add -Uu docker; buildx apk add -u docker-cli-buildx ;;
	*' arch '*) pkg pacman -Sy --noconfirm --needed docker
		buildx pacman -S --noconfirm --needed docker-buildx ;;
	*' suse '*|*' opensuse '*) pkg zypper -n install docker
		buildx zypper -n install docker-buildx ;;
	*' flatcar '*) ;;
	*) die "OS type not recognized: $ID. Install an engine, or use --engine-install-url" ;;
	esac
}

engine() {
	verb=install
	! has dockerd || verb=$upgrade
	[ -n "$verb" ] || return 0
	say 'Installing Docker...'
	if [ -z "$install_url" ]; then packages; else
		file=$(mktemp)
		get "$install_url" "$file"
		pkg sh "$file"
		rm "$file"
	fi
	has dockerd || die 'no dockerd is there after the installation'
	# shellcheck disable=SC2034 # configure_engine.sh reads it
	changed=1
}
