# What the packages and install.sh do with swarmbox's service, under systemd, procd or OpenRC. While an
# image of a system is built, no init system runs: then the service is only enabled.

service_do() {
	if [ -x /usr/sbin/policy-rc.d ] && { /usr/sbin/policy-rc.d swarmbox "$1"; [ $? = 101 ]; }; then
		return 0	# Debian's way to forbid it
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

service_enable() {
	service_at_boot enable add && service_do start ||
		echo "swarmbox: its service did not start; 'swarmbox init' and 'join' start a daemon" >&2
	# A 'swarmbox init' that finds no socket would start a second daemon.
	for _ in 1 2 3 4 5; do
		[ -S /run/swarmbox/docker.sock ] || [ ! -d /run/swarmbox ] || sleep 1
	done
}

# The daemon changes to the new file, and keeps its ports open. A stopped service stays stopped.
service_upgrade() {
	if service_do status >/dev/null 2>&1; then
		service_do reload
	else
		echo "swarmbox: its service does not run; a daemon that you started keeps the old version"
	fi
}

service_disable() {
	service_do stop || true
	service_at_boot disable del || true
}
