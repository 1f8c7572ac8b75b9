#!/bin/bash
# A swarm that encrypts refuses each way to join while either host cannot encrypt, and nothing of the
# node remains. A worker of the last release joins. install/test_image_node.sh has the image.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
if [ -e /sys/module/wireguard ]; then
	skip "hosts without a TUN device" "this kernel has WireGuard"
	lab_end
fi
lab_begin 2

way_out="Or, on a trusted network, run 'swarmbox swarm update --encryption=false'"
no_device="cannot, as it has neither WireGuard nor /dev/net/tun: run 'modprobe wireguard'.*$way_out"
host_state() { x 2 sh -c 'ip -br link; nft list tables; find /var/lib/swarmbox -type f ! -name lock 2>/dev/null; :'; }
left_nothing() {
	check "  the swarm has no such node" is h1 sb 1 node ls --format '{{.Hostname}}'
	check "  the host is as before" is "$before" host_state
}
# refused WHAT REGEX CMD...: checks that CMD fails with a matching error, and leaves nothing behind.
refused() {
	check "$1" fails "$2" "${@:3}"
	left_nothing
}
obstacle() { sb 1 node inspect -f '{{json .Description}}' "$1" | grep -o 'EncryptionObstacle":"[^"]*' || :; }

x 1 mount -t tmpfs none /dev/net
check "a host without a TUN device creates a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  runs a service" sb 1 service create -q --name web --mode global -p 8080:80 lab/box
check "  and serves its port" eventually 10 x 0 curl -sf -m 2 "http://$("$LAB" ip 1):8080/cgi-bin/who"
check "  all is well" has '^All is well' sb 1 health
check "  doctor names the device" has 'neither WireGuard nor /dev/net/tun' sb 1 doctor
worker=$(token 1 worker) manager=$(token 1 manager) before=$(host_state)
joins=(join --advertise-addr "$(address 2)" --token "$worker" "$(address 1)")
refused "no host can join that manager" "its manager h1 $no_device" sb 2 "${joins[@]}"
x 1 umount /dev/net
check "the manager notices its device" eventually 10 is '' obstacle h1

x 2 mount -t tmpfs none /dev/net
refused "a worker without the device is refused" "the joining node $no_device" sb 2 "${joins[@]}"
refused "so is a manager" "the joining node $no_device" join 2 --token "$manager" "$(address 1)"
check "a daemon in the foreground logs the refusal" has " error .*the joining node $no_device" \
	sb 2 "${joins[@]}" --foreground
left_nothing
check "  no process remains" is '' daemon 2
check "a daemon waits outside a swarm" start 2
before=$(host_state)
refused "  it refuses docker's join" "the joining node $no_device" api 2 swarm join --token "$worker" "$(address 1)"
refused "  and ours" "the joining node $no_device" sb 2 "${joins[@]}"
check "  and keeps waiting" eventually 5 is inactive api 2 info -f '{{.Swarm.LocalNodeState}}'
sb_kill 2 TERM
before=$(host_state)
x 2 sh -c 'mknod /dev/net/tun c 10 200 && mount -o remount,nodev /dev/net'
refused "a device that may not be opened" "may not open /dev/net/tun.*$way_out" sb 2 "${joins[@]}"
check "  doctor names it" has 'may not open /dev/net/tun' sb 2 doctor
x 2 umount /dev/net

refused "a daemon without its capability" "lacks CAP_NET_ADMIN.*$way_out" \
	x 2 setpriv --bounding-set -net_admin "$SWARMBOX" "${joins[@]}"
x 2 setsid -f python3 -Sc 'import os, socket, time
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 2377))
open("/run/squatter", "w").write(str(os.getpid()))
time.sleep(600)' >/dev/null 2>&1
check "another program has the tunnel's port" eventually 5 x 2 test -s /run/squatter
check "  doctor names it" eventually 5 has 'UDP port 2377 is in use' sb 2 doctor
refused "  the join is refused" "another program uses its UDP port 2377.*$way_out" sb 2 "${joins[@]}"
x 2 xargs -a /run/squatter kill

old=${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox
check "the last release builds" "$LAB_TREE/tests/lab/previous" "$RELEASE" || lab_end
check "  and joins as a worker" x 2 "$(readlink -f "$old")" "${joins[@]}"
two_tasks() { x 0 curl -sf -m 4 "http://$("$LAB" ip 2):8080/cgi-bin/who?[1-2]" | cut -d' ' -f1 | sort -u | wc -l; }
check "  its port leads to both hosts' tasks" eventually 20 is 2 two_tasks
check "  network doctor finds nothing" eventually 10 has ' 0 problems found' sb 1 network doctor
check "  it leaves" sb 2 leave
check "  and is removed" eventually 10 sb 1 node rm h2
sb_kill 2 TERM

x 2 mount -t tmpfs none /dev/net
check "the operator trusts the network" sb 1 swarm update --encryption=false
check "  the host joins" sb 2 "${joins[@]}"
check "  serves the port" eventually 20 x 0 curl -sf -m 2 "http://$("$LAB" ip 2):8080/cgi-bin/who"
check "  and reports its obstacle" has 'neither WireGuard nor' obstacle h2
lab_end
