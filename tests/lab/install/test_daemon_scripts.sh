#!/bin/bash
# `swarmbox daemon install` with Debian's OpenRC, on a host that hides its systemd. A few lines stand in
# for OpenWrt's procd.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/install/daemon_service.sh
. "$(dirname "$0")/daemon_service.sh"
packages=${BUILD:-$LAB_TREE/build}/openrc
[ -d "$packages" ] || {
	mkdir -p "$packages.new" && (cd "$packages.new" && apt-get -qq download openrc librc1 libeinfo1) &&
		mv "$packages.new" "$packages"
} || { unavailable "OpenRC" "apt cannot download it"; lab_end; }
LAB_INIT=systemd lab_begin 1
copy=/root/swarmbox
put_binary $copy

balancer() { x 1 pgrep -of '^swarmbox lb '; }
# takes_over NAME FOLDER STATUS: checks that the system service replaces the daemon that `swarmbox
# init` has started, and can be removed again. The command STATUS tests whether the service starts
# at boot.
takes_over() {
	local first
	check "$1: init" x 1 $copy init --data-dir "/srv/node state"
	check "$1: a project" shop_up $copy
	check "$1: writes" order "$1"
	check "$1: and serves" eventually 10 serves "$1"
	first=$(daemon 1)
	check "$1: takes over under requests" under_requests has "has taken over" x 1 $copy daemon install
	check "$1: from that daemon" not x 1 test -e "/proc/$first"
	check "$1: with the copy in $2" is "$2/swarmbox" run 'readlink /proc/$(cat "/srv/node state/lock")/exe'
	check "$1: also at boot" run "$3"
	check "$1: a second run" under_requests has "runs, and starts" x 1 $copy daemon install
	check "$1: the service stops" run /etc/init.d/swarmbox stop
	check "$1: its daemon" eventually 10 is "" daemon 1
	check "$1: the helpers of init's daemon end, too" sb_kill 1
	check "$1: and starts" run '/etc/init.d/swarmbox start && swarmbox standby wait'
	check "$1: with the node" eventually 20 serves "$1"
	first=$(balancer)
	check "$1: a restart fails no request" under_requests run '/etc/init.d/swarmbox restart && swarmbox standby wait'
	check "$1: and keeps lb" is "$first" balancer
	check "$1: leave" run swarmbox leave --force
	check "$1: uninstall" has "Removed /etc/init.d/swarmbox" run swarmbox daemon uninstall
	check "$1: ends the daemon" eventually 10 is "" daemon 1
	check "$1: also at boot" not run "$3"
	run "rm -r $2/swarmbox* /srv/shop /etc/default/swarmbox"
}

run 'rm -r /run/systemd/system /etc/init.d/*'
check "without a known init system" fails "name one with --init" x 1 $copy daemon install
for package in "$packages"/*.deb; do dpkg-deb --fsys-tarfile "$package" | x 1 tar -x --keep-directory-symlink -C /; done
run 'mkdir -p /run/openrc /etc/runlevels/default; touch /etc/insserv.conf
	cd /run/openrc; mkdir starting started stopping inactive wasinactive failed daemons options exclusive scheduled tmp
	echo rc_cgroup_mode=none >>/etc/rc.conf'
enabled='test -L /etc/runlevels/default/swarmbox'
check "--init names one that has not booted" has "starts when" x 1 $copy daemon install --init openrc
check "  and enables the service" run "$enabled"
check "  without starting it" is "" daemon 1
check "  until uninstall" x 1 $copy daemon uninstall --init openrc
run 'echo default >/run/openrc/softlevel'
check "OpenRC refuses another runtime folder" fails "omit --run-dir" x 1 $copy daemon install --run-dir /run/other
takes_over OpenRC /usr/local/bin "$enabled"

# stop_note RUNLEVEL: prints what the init script records at a stop, while Debian's init is in this
# runlevel.
stop_note() {
	run "rm -f /run/swarmbox/stopping; yesno() { false; }; runlevel() { echo 2 $1; }
		. /etc/init.d/swarmbox; stop_pre; cat /run/swarmbox/stopping 2>/dev/null || true"
}
run 'rm -f /usr/sbin/policy-rc.d' # as in containers, where it forbids each start
put "$LAB_TREE/tools/release/service.sh" /root/service.sh
put_binary /usr/bin/swarmbox
check "OpenRC: the .deb's script" run '. /root/service.sh; service_enable'
check "  gives it a service" run "$enabled"
check "  which logs into a file" eventually 10 has "in no swarm" run cat /run/swarmbox/swarmbox.log
for level in 0 6; do check "  takes runlevel $level for a shutdown" is shutdown stop_note $level; done
check "  but no other" is "" stop_note 3
check "the .deb's removal" run '. /root/service.sh; service_disable; rm /usr/bin/swarmbox'
check "  takes the service along" not run test -e /etc/init.d/swarmbox

run 'ln -s /bin/true /sbin/procd; cat >/etc/rc.common' <<-'END'
	procd_open_instance() { words=; }
	procd_set_param() {
		case $1 in
		command) shift; for word; do words="$words '$word'"; done ;;
		env) export "$2" ;;
		esac
	}
	# procd gives each instance a cgroup, and kills all of that when the main process has ended.
	group=/sys/fs/cgroup/unified
	[ -d $group ] || group=/sys/fs/cgroup
	group=$group/services/swarmbox/instance1
	procd_close_instance() {
		status && return
		mkdir -p $group
		(echo 0 >$group/cgroup.procs && eval "exec nsenter -t 1 -C setsid $words") >/dev/null 2>&1 &
		echo $! >/run/pid
	}
	status() { kill -0 "$(cat /run/pid)" 2>/dev/null; }
	stop() {
		stop_service
		! status || kill "$(cat /run/pid)"
		while status; do sleep 0.1; done
		[ ! -d $group ] || xargs -r kill -9 <$group/cgroup.procs 2>/dev/null || true
	}
	action=$2
	. "$1"
	case $action in
	enable) ln -sf "$1" /etc/S99swarmbox ;; disable) rm -f /etc/S99swarmbox ;;
	start) start_service ;; restart) stop; start_service ;;
	*) "$action" ;;
	esac
END
check "procd refuses a node in memory" fails "is in memory" x 1 $copy daemon install --data-dir /run/lock
takes_over procd /usr/bin 'test -L /etc/S99swarmbox'
lab_end
