# shellcheck shell=sh
# Installs the engine, and opens its port with TLS: the function `provision`. Runs as root, after
# install_engine.sh.
#
# The drop-in extends the host's own ExecStart (distributions differ in it) and keeps "-H fd://", so
# that the engine works both when docker.socket starts it and on its own port.
#
# provision.c sets these variables before:
#   port, options, environment  of dockerd; the last two have a word in each line
#   ca, cert, key               the engine's TLS files
#   addresses                   the host's, which choose the zones of firewalld
#   fresh                       not empty: replaces the files of another authority
#   may_restart, restarted      not empty: the host may restart for a new kernel; it has done so
#   machine                     the command's name, for messages
# shellcheck disable=SC2154 # those variables

# This file exists from the time the script prints "@restart" until the host has rebooted.
restart_flag=/run/machine-new-kernel

# put PATH MODE TEXT: writes the file if it has another content. Do not call it in a pipeline, where
# the change of `changed` would be lost.
put() {
	new=$(printf '%s' "$3")
	[ -f "$1" ] && [ "$(cat "$1")" = "$new" ] && return 0
	mkdir -p "${1%/*}"
	(umask 077; printf '%s\n' "$new" >"$1.new")
	chmod "$2" "$1.new"
	mv "$1.new" "$1"
	changed=1
}

# These two functions quote each line of their argument as one word: for a unit file, and for a
# shell.
for_unit() { printf %s "$1" | sed 's/[\\"]/\\&/g; s/%/%%/g; s/.*/"&"/' | tr '\n' ' '; }
for_shell() { printf %s "$1" | sed "s/'/'\\\\''/g; s/.*/'&'/" | tr '\n' ' '; }

# Prints firewalld's zones of the interfaces that have our addresses; behind NAT, of the one with
# the default route.
zones() {
	devices=$(for a in $addresses; do ip -o addr show to "$a" | awk '{ print $2 }'; done)
	[ "$devices" ] ||
		devices=$(ip route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p')
	for d in $devices; do firewall-cmd --get-zone-of-interface="$d" || :; done
}

# Opens ports in firewalld, which Fedora, RHEL and SUSE start by default. An interface without a
# zone is in the default one, as is the tunnel's.
allow() {
	has firewall-cmd && firewall-cmd -q --state || return 0
	ports=$(printf ' --add-port=%s' "$@")
	# shellcheck disable=SC2086 # $ports has a word for each port
	for z in '' $([ -z "$addresses" ] || zones 2>/dev/null | sort -u); do
		firewall-cmd -q $ports ${z:+--zone=$z}
		firewall-cmd -q --permanent $ports ${z:+--zone=$z}
	done
}

# From version 10 on, the RHEL family has the engine's netfilter modules in a package that is not
# installed by default. Its repositories drop old kernels, so a new kernel may have to be installed.
modules() {
	case " $ID ${ID_LIKE:-} " in *' amzn '*) return ;; *' rhel '*|*' centos '*|*' ol '*) ;; *) return ;; esac
	case ${VERSION_ID:-} in [1-9][0-9]*) ;; *) return ;; esac
	! { modprobe -qn xt_addrtype && modprobe -qn br_netfilter; } 2>/dev/null || return 0
	! systemctl -q is-active docker || return 0
	kernel=$(uname -r) package=kernel-modules-extra
	case $kernel in
	*uek*) package='kernel-uek-modules-extra-netfilter' ;;
	*+64k) package='kernel-64k-modules-extra' ;;
	esac
	say "Installing $package..."
	! (pkg yum -y install "$package-${kernel%+*}") 2>/dev/null || return 0
	# Stop if this host is itself a container, which has no kernel of its own to replace.
	[ -d "/lib/modules/$kernel" ] || return 0
	pkg yum -y install $package
	[ "$may_restart" ] || die "$package is not offered for the kernel $kernel, so a newer one is installed: restart the host, and repeat the command"
	: >$restart_flag
	echo @restart
	exit
}

# Finds the host's own way to start its engine: the last ExecStart in its unit and drop-ins, which
# may continue over several lines.
start_line() {
	line=
	for f in $(systemctl show -p FragmentPath -p DropInPaths docker | sed 's/^[^=]*=//'); do
		case $f in */10-machine.conf|*/zz-machine.conf) continue ;; esac
		next=$(sed -n -e :a -e '/^[^#].*\\$/{N;s/\\\n[[:blank:]]*/ /;ba' -e '}' \
			-e 's/^ExecStart=//p' "$f" | tail -n 1)
		[ -z "$next" ] || line=$next
	done
	[ -n "$line" ] || die 'docker.service has no ExecStart'
	case $line in
	*' -H'*|*' --host'*) ;;
	*) line="$line -H unix:///var/run/docker.sock" ;;
	esac
}

systemd() {
	[ -z "$changed" ] || systemctl daemon-reload
	start_line
	rm -f "$folder/10-machine.conf"
	put "$folder/zz-machine.conf" 600 "[Service]
ExecStart=
ExecStart=$line $(for_unit "$options" | sed 's/\$/$$/g')
${environment:+Environment=$(for_unit "$environment")}"
	systemctl -q is-enabled docker 2>/dev/null || systemctl -q enable docker
}

# A host with OpenRC may have systemd's programs, too.
has_systemd() { [ -d /run/systemd/system ]; }

# start SERVICE: restarts it if a file has changed.
start() {
	[ -z "$changed" ] || say "Restarting $1..."
	has_systemd || { rc-service "$1" ${changed:+re}start 9>&-; return; }
	[ -z "$changed" ] || { systemctl daemon-reload; systemctl reset-failed "$1.*"; }
	systemctl ${changed:+re}start "$1"
}

# Starts Docker. Under OpenRC it then waits until Docker answers, because OpenRC's start succeeds
# before the engine has read its settings.
start_engine() {
	start docker || return
	! has_systemd || return 0
	for _attempt in $(seq 100); do
		sleep 1
		pidof dockerd >/dev/null || break
		has docker || return 0
		! docker -H unix:///var/run/docker.sock version >/dev/null 2>&1 || return 0
	done
	false
}

# OpenRC's own scripts evaluate DOCKER_OPTS once more. Debian's script has another file, and only
# splits the value at blanks.
openrc() {
	words=$(for_shell "$options")
	[ "$settings" != /etc/default/docker ] || words=$(printf %s "$options" | tr '\n' ' ')
	old=$(sed '/^# machine/,$d' "$settings" 2>/dev/null || :)
	heading='# machine: all below is written by it'
	put "$settings" 600 "$old
$heading
DOCKER_OPTS=$(for_shell "-H unix:///var/run/docker.sock $words")
${environment:+export $(for_shell "$environment")}"
	rc-update -q add docker default
}

# $undo keeps the old files until the engine has started. An interrupted run leaves that folder
# behind.
configure() {
	folder=/etc/systemd/system/docker.service.d undo=/run/machine-undo
	settings=/etc/conf.d/docker
	if ! has_systemd && grep -qs /etc/default/ /etc/init.d/docker; then
		settings=/etc/default/docker
		! printf %s "$options" | grep -q '[[:blank:]*?[]' ||
			die '/etc/init.d/docker cannot pass an option with a blank, *, ? or [: put it into daemon.json'
	fi
	files="ca.pem server.pem server-key.pem $settings $folder/10-machine.conf"
	files="$files $folder/zz-machine.conf"
	# shellcheck disable=SC2086 # $files has a word for each file
	if mkdir $undo; then cp -p $files $undo || :; else changed=1; fi
	put ./ca.pem 644 "$ca"
	put ./server.pem 644 "$cert"
	put ./server-key.pem 600 "$key"
	if has_systemd; then systemd; else openrc; fi
	start_engine && rm -r $undo && return
	why=$(if has_systemd; then journalctl -qt dockerd -o cat
		else cat /var/log/docker.log; fi | grep -v '^See ' | tail -n 1)
	for f in $files; do cp -p "$undo/${f##*/}" "$f" || rm -f "$f"; done
	start_engine && rm -r $undo
	die "dockerd failed, and has its old settings again: $why"
}

provision() {
	[ "$(id -u)" = 0 ] || die 'root is needed'
	[ ! -e $restart_flag ] || [ -z "$restarted" ] || { echo 'it does not restart'; exit 255; }
	# Two runs at once would restore each other's old files.
	(umask 077; : >>/run/machine-lock)
	exec 9>/run/machine-lock
	! has flock || flock 9
	say "Provisioning with ${PRETTY_NAME:-$ID}..."
	if has cloud-init && [ -d /run/cloud-init ] && [ ! -e /run/cloud-init/result.json ]; then
		say 'Waiting for cloud-init...'
		timeout 600 cloud-init status --wait >/dev/null || :
	fi
	modules
	engine 9>&-
	mkdir -p /etc/docker
	cd /etc/docker || exit
	[ "$fresh" ] || [ ! -f ca.pem ] || [ "$(cat ca.pem)" = "$(printf %s "$ca")" ] ||
		die "the host trusts another authority: remove $PWD/ca.pem there, or see '$machine adopt --help'"
	# If daemon.json sets labels, drop our provider label: dockerd refuses a setting that is
	# both in a flag and in that file.
	! grep -qs '"labels"' daemon.json || options=$(printf %s "$options" | sed /=provider=/d)
	# Change the interfaces' zones only on the first run. Later, the administrator may have
	# restricted the port there.
	[ ! -f ca.pem ] || addresses=
	allow "$port/tcp"
	configure
	# Restart swarmbox after a change, because it serves the same certificate as the engine.
	[ -z "$changed" ] || [ ! -e /var/lib/swarmbox/node.json ] || start swarmbox || :
}
