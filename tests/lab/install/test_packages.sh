#!/bin/bash
# The packages and install.sh install, start, upgrade and remove swarmbox in a fresh Debian: under
# systemd with an engine, and under OpenRC. Debian 12 has neither apk nor opkg: $APK and $OPKG name these
# programs. A few lines stand in for OpenWrt's procd.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/bare.sh"
bare_with_docker || exit 1
lab_begin 1
at=/proc/$("$LAB" pid 1)/root/tmp
old=$("$SWARMBOX" --version | cut -d ' ' -f 2) new=next-version
name=swarmbox-linux-amd64

pack() { KEY=$LAB_TMP/key URL=http://127.0.0.1:8000/$1 "$LAB_TREE/tools/release/pack" "$at/$1" "$1.0.0" "amd64=$2"; }
run() { x 1 sh -c "$*"; }
files() { run 'find /etc /usr /var/lib/systemd -name "*swarmbox*"'; }
started() { d 1 inspect -f '{{.State.StartedAt}}' "$(d 1 ps -q --filter name=web)"; }
runs() { eventually 30 has "$1" run 'curl -si --unix-socket /run/swarmbox/docker.sock http://x/version'; }

# life NAME INSTALL REMOVE ENABLED: the commands; in INSTALL, $v is the release's number.
life() {
	local before
	check "$1: installs" run "v=1; $2"
	check "$1: starts" eventually 10 has "Swarm: inactive" run swarmbox info || lab_end
	check "$1: also after a reboot" run "$4"
	check "$1: has the links" run 'for c in $(swarmbox --list); do swarmbox-$c --help || exit; done'
	check "$1: a swarm" run "swarmbox-init && swarmbox-service create --name web -p 8080:80 lab/box"
	before=$(started)
	check "$1: upgrades" run "v=2; $2"
	check "$1: the new version runs" runs "$new"
	check "$1: and serves" eventually 20 run curl -sf -m 2 http://127.0.0.1:8080/cgi-bin/who
	check "$1: with the same container" is "$before" started
	check "$1: is removed" run "$3"
	check "$1: no process is left" eventually 20 not run pidof swarmbox
	check "$1: no file" is "" files
	check "$1: installs again" run "v=2; $2"
	check "$1: and still has the swarm" eventually 30 has 'web .* 1/1' run swarmbox service ls
	check "$1: leaves it" run "swarmbox leave --force && $3"
	eventually 20 not run pidof swarmbox && run rm -rf /var/lib/swarmbox
}

ssh-keygen -q -t ed25519 -N '' -f "$LAB_TMP/key"
check "a release" pack 1 "$SWARMBOX"
check "and the next" pack 2 "$(version_new $new)"
run busybox httpd -p 127.0.0.1:8000 -h /tmp

check "the image loads" d 1 load -i "$at/1/swarmbox-image.tar"
check "and runs" is "swarmbox $old" d 1 run --rm swarmbox:1.0.0-amd64 --version
cp "$at/1/swarmbox-image.tar" "$LAB_TMP/image.tar"
check "skopeo reads it" skopeo --insecure-policy copy --all "oci-archive:$LAB_TMP/image.tar" "dir:$LAB_TMP/image"

life deb "apt-get install -y /tmp/\$v/$name.deb" "apt-get remove -y swarmbox" "systemctl is-enabled swarmbox"
life install.sh 'curl -sf http://127.0.0.1:8000/$v/install.sh | sh' \
	"systemctl disable --now swarmbox && rm /usr/local/bin/swarmbox* /usr/local/lib/systemd/system/swarmbox.service" \
	"systemctl is-enabled swarmbox"

check "a daemon that init has started" run "/tmp/1/$name init && /tmp/1/$name service create --name web lab/box"
before=$(started)
check "yields to the package's service" run dpkg -i /tmp/2/$name.deb
check "whose version runs" runs "$new"
check "with the same container" always 2 is "$before" started
run 'swarmbox leave --force; dpkg -r swarmbox' >/dev/null
sb_kill 1 TERM

check "a daemon in the foreground" run "setsid -f /tmp/1/$name manager >/dev/null 2>&1 && /tmp/1/$name standby wait"
check "is reported" has "the daemon still runs $old" run dpkg -i /tmp/2/$name.deb
run 'swarmbox leave --force; dpkg -r swarmbox' >/dev/null
sb_kill 1 TERM

# From here on, the host pretends to have another init system.
run 'for p in /opt/*.deb; do dpkg-deb --fsys-tarfile $p | tar -x --keep-directory-symlink -C /; done
	rm -r /run/systemd/system /etc/init.d/*; mkdir -p /run/openrc /etc/runlevels/default; touch /etc/insserv.conf
	cd /run/openrc; mkdir starting started stopping inactive wasinactive failed daemons options exclusive scheduled tmp
	echo rc_cgroup_mode=none >>/etc/rc.conf; echo default >/run/openrc/softlevel'
life "install.sh, OpenRC" 'busybox sh /tmp/$v/install.sh /tmp/$v' \
	"rc-service swarmbox stop && rc-update del swarmbox default && rm /usr/local/bin/swarmbox* /etc/init.d/swarmbox" \
	"rc-update show default | grep swarmbox"
if [ -n "${APK:-}" ]; then
	cp "$APK" "$at/apk"
	life apk "/tmp/apk add --initdb --force-non-repository --allow-untrusted /tmp/\$v/$name.apk" \
		"/tmp/apk del swarmbox" "rc-update show default | grep swarmbox"
else
	skip apk 'only with $APK'
fi
if [ -n "${OPKG:-}${APK:-}" ]; then
	run 'ln -s /bin/true /sbin/procd; echo dest root / >/etc/opkg.conf; cat >/etc/rc.common' <<-'END'
		procd_open_instance() { :; }
		procd_close_instance() { :; }
		procd_set_param() { [ "$1" != command ] || { setsid "$2" "$3" >/dev/null 2>&1 & echo $! >/run/pid; }; }
		procd_send_signal() { kill -HUP "$(cat /run/pid)"; }
		. "$1"
		case $2 in
		enable) ln -s "$1" /etc/S99swarmbox ;; disable) rm /etc/S99swarmbox ;;
		status) kill -0 "$(cat /run/pid)" ;; stop) kill "$(cat /run/pid)" ;;
		*) "$2_service" ;;
		esac
	END
fi
if [ -n "${APK:-}" ]; then
	run 'echo x86_64_model >/etc/apk/arch'          # as aarch64_cortex-a53
	life "OpenWrt's apk" "/tmp/apk add --force-non-repository --allow-untrusted /tmp/\$v/$name.openwrt.apk" \
		"/tmp/apk del swarmbox" "test -e /etc/S99swarmbox"
fi
if [ -n "${OPKG:-}" ]; then
	cp "$OPKG" "$at/opkg"
	life ipk "/tmp/opkg install /tmp/\$v/$name.ipk" "/tmp/opkg remove swarmbox" "test -e /etc/S99swarmbox"
else
	skip ipk 'only with $OPKG'
fi
lab_end
