#!/bin/bash
# Docker 29 with nftables does not turn on forwarding: it refuses an IPv6 network without it, also at
# its start (moby, daemon/libnetwork/drivers/bridge/setup_ip_forwarding.go). Docker 28 fails at the same
# step if it cannot write those settings, but leaves the unfinished bridge, which 29 removes.
. "$(dirname "$0")/../lib.sh"
export LAB_ENGINE=${ENGINES_DIR:-${BUILD:-$LAB_TREE/build}/engines}/sid
"$LAB_TREE/tools/engines" get sid "$LAB_ENGINE" || { unavailable "Docker 28" "cannot be downloaded"; lab_end; }
lab_begin 1

# Gives the host the state after a boot with such an engine.
restrain_engine() {
	"$LAB" stop 1 || return
	cat >"$LAB_TMP/dockerd" <<-END
		#!/usr/bin/env -S unshare -m --propagation unchanged sh -e
		mount --make-rprivate /proc
		for f in /proc/sys/net/ipv6/conf/all /proc/sys/net/ipv6/conf/default; do mount -o bind,ro \$f \$f; done
		exec "$LAB_ENGINE/root/usr/sbin/dockerd" "\$@"
	END
	chmod +x "$LAB_TMP/dockerd"
	x 1 sysctl -qw net.ipv6.conf.all.forwarding=0 && x 1 mount --bind "$LAB_TMP/dockerd" "$LAB_ENGINE/bin/dockerd" &&
		"$LAB" start 1 || return
	for link in $(x 1 ls /sys/class/net | grep ^sb-); do x 1 ip link del "$link"; done
}
answers() { sb 1 service exec "$1" ping -6 -c 1 -W 2 tasks.web; }

check "such an engine" restrain_engine
check "  refuses an IPv6 network" fails forwarding d 1 network create --ipv6 own
check "init" sb 1 init
check "a network" sb 1 network create -d overlay --ipv6 c
check "a service" sb 1 service create -d --no-resolve-image --name web --network c lab/box
check "a task that restarts in place" sb 1 service create -d --no-resolve-image --stop-grace-period 0s --name kept --network c \
	--container-label swarmbox.restart=in-place lab/box
for name in web kept; do check "  $name has IPv6" eventually 30 answers $name; done
check "  no task has failed" not has 'Rejected|Failed' sb 1 service ps web kept
for boot in 1 2; do
	"$LAB" crash 1 && "$LAB" boot 1
	check "boot $boot" restrain_engine
	check "  the engine lists the network" has ' c ' d 1 network ls
	old=$(d 1 ps -lq --filter name=kept)
	check "  swarmbox starts" start 1
	check "  and starts the kept container in the new network" eventually 30 has start \
		eval "d 1 events --since 1h --until 0s --filter container=$old --filter event=start"
	check "  which is replaced if it lacks its MAC address" eventually 30 has ^02:42: \
		sb 1 service exec kept cat /sys/class/net/eth0/address
	for name in web kept; do check "  $name has IPv6" eventually 30 answers $name; done
done
lab_end
