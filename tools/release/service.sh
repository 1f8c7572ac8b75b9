# What the packages and install.sh do with swarmbox's service, under systemd, procd or OpenRC. While an
# image of a system is built, no init system runs: then the service is only enabled.

# Debian's way to forbid an action.
service_is_forbidden() { [ -x /usr/sbin/policy-rc.d ] && { /usr/sbin/policy-rc.d swarmbox "$1"; [ $? = 101 ]; }; }

service_do() {
	if service_is_forbidden "$1"; then
		return 0
	elif [ -d /run/systemd/system ]; then
		systemctl daemon-reload && systemctl "$1" swarmbox
	elif [ -x /etc/init.d/swarmbox ] && { [ -x /sbin/procd ] || [ -e /run/openrc/softlevel ]; }; then
		/etc/init.d/swarmbox "$1"
	fi
}

# service_at_boot enable add | disable del
service_at_boot() {
	if [ -x /sbin/procd ]; then
		/etc/init.d/swarmbox "$1"
	elif [ -x /etc/init.d/swarmbox ]; then
		rc-update -q "$2" swarmbox default
	elif command -v systemctl >/dev/null; then
		systemctl -q "$1" swarmbox
	fi
}

# Waits until the daemon runs the installed version, or says what runs. Without the wait, a
# 'swarmbox init' that finds no socket would start a second daemon.
service_confirm() {
	box=${bin:-/usr/bin}/swarmbox
	[ "$box" = /usr/local/bin/swarmbox ] || [ ! -e /usr/local/bin/swarmbox ] ||
		echo "swarmbox: /usr/local/bin/swarmbox hides this package: remove it and its service file"
	problem="no daemon runs: start the service swarmbox"
	for _ in 1 2 3 4 5 6 7 8; do
		[ -d /run/swarmbox ] || break
		if about=$(SWARMBOX_HOST='' "$box" info 2>/dev/null); then
			running=$(echo "$about" | sed -n 's/^Version: //p')
			[ -n "$running" ] && [ "swarmbox $running" != "$("$box" --version)" ] || return 0
			problem="the daemon still runs $running: stop it and start the service, or run 'swarmbox upgrade $box'"
		fi
		sleep 1
	done
	echo "swarmbox: $problem"
}

# The .deb has no script for OpenRC, so the binary writes its own, and later removes it.
service_enable() {
	if [ -e /run/openrc/softlevel ] && [ ! -e /etc/init.d/swarmbox ] && ! service_is_forbidden start; then
		SWARMBOX_HOST='' "${bin:-/usr/bin}/swarmbox" daemon install || true
	else
		service_at_boot enable add && service_do start || true
	fi
	service_confirm
}

# The daemon changes to the new file, and keeps its ports open. A stopped service stays stopped.
service_upgrade() {
	service_do status >/dev/null 2>&1 && service_do reload || true
	service_confirm
}

# Gives Docker its socket back, and ends the processes that outlive the daemon.
service_disable() {
	box=${bin:-/usr/bin}/swarmbox
	SWARMBOX_HOST='' "$box" docker-socket off >/dev/null || true
	service_do stop || true
	SWARMBOX_HOST='' "$box" standby end 2>/dev/null || true	# else they notice the missing binary
	service_at_boot disable del || true
	[ ! -e /run/openrc/softlevel ] || SWARMBOX_HOST='' "$box" daemon uninstall >/dev/null || true
}
