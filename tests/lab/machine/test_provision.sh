#!/bin/bash
# One `machine create` makes a swarm of three minimal Debian 13 without an engine. Nothing is imitated:
# apt installs Debian's Docker. h1 is entered as root, h2 with doas, h3 with sudo; h3 runs firewalld.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/bare.sh"
lab_begin 0
command -v mmdebstrap >/dev/null || { unavailable "a bare Debian" "no mmdebstrap"; lab_end; }
export LAB_INIT=systemd MACHINE_STORAGE_PATH=$LAB_TMP/store

check "a minimal Debian 13" bare_system bare-provision trixie "dbus doas iproute2 openssh-server systemd-sysv" \
	"docker.io docker-cli docker-buildx apparmor ca-certificates firewalld sudo" || lab_end
check "three hosts of it" bare_boot 3 || lab_end
key=$(dirname "$("$LAB" dir 1)")/key
ips=("$("$LAB" ip 1)" "$("$LAB" ip 2)" "$("$LAB" ip 3)")

# The user has the program only under docker-machine's name.
ln -s "$SWARMBOX" "$LAB_TMP/docker-machine"
shell() { x 0 env PATH="$LAB_TMP:$PATH" SHELL=/bin/sh sh -c "$@"; }
m() { shell 'docker-machine "$@"' - "$@"; }
create() {
	m create -d generic --swarm shop --generic-ssh-key "$key" --generic-ip-address "${ips[0]},${ips[1]}" \
		--generic-ip-address "${ips[2]}" --generic-ssh-user root,me,me "$@" a b c
}
kept() { "$@" >"$LAB_TMP/said" 2>&1 || { cat "$LAB_TMP/said"; return 1; }; }
# in_swarm PROGRAM ARG...: runs the program after the hint that `create` has printed for the first
# machine.
in_swarm() { shell "$(sed -n 's/^(a) To connect docker to it: //p' "$LAB_TMP/said"); \"\$@\"" - "$@"; }
make_image() {
	mkdir -p "$LAB_TMP/image/bin" && cp "$(command -v busybox)" "$LAB_TMP/image/bin" &&
		tar -C "$LAB_TMP/image" -c bin | x "$1" docker import - box
}
engines() { for i in 1 2 3; do x $i pidof dockerd || return; done; }
# fetch_from I NAME: the task on host I gets a file from that service.
fetch_from() {
	x "$1" sh -c 'docker exec $(docker ps -q) /bin/busybox timeout 5 /bin/busybox wget -qO /got "http://$1/busybox"' - "$2"
}

for i in 1 2 3; do
	check "h$i has no engine" is none x $i sh -c 'command -v dockerd || echo none'
	x $i sh -c 'mkdir -p /dev/net && mknod /dev/net/tun c 10 200; mount --make-rshared /
		useradd -m -p "*" me && cp -r /root/.ssh /home/me && chown -R me /home/me'
done
check "h3 gets sudo and firewalld" x 3 sh -c 'apt-get -q update &&
	DEBIAN_FRONTEND=noninteractive apt-get -qy install --no-install-recommends sudo firewalld && rm /usr/bin/doas &&
	echo "me ALL=NOPASSWD: ALL" >/etc/sudoers.d/me && systemctl start firewalld'
check "its interface is not in the default zone" eventually 30 x 3 sh -c \
	'firewall-cmd --permanent --zone=work --change-interface=eth0 && firewall-cmd --reload'
check "a user who cannot become root is told how" has "b: .*me cannot become root: .*sudo or doas" create
x 2 sh -c 'echo "permit nopass me" >/etc/doas.conf'
check "the command continues" kept create --resume || lab_end
check "apt has installed the engine" has "^ii +docker.io " x 2 dpkg -l docker.io
check "  and buildx" x 2 docker buildx version
check "all engines answer over TLS" is 3 shell "docker-machine ls | grep -c ' Running .* v2'"
check "the hint directs swarmbox to three managers" eventually 30 is "a b c" \
	in_swarm sh -c '"$0" node ls --filter role=manager --format "{{.Hostname}}" | sort | xargs' "$SWARMBOX"
check "and docker" has " c +Ready" in_swarm docker node ls
before=$(engines)
check "provisioning again" m provision a b c
check "restarts no engine" is "$before" engines

check "firewalld keeps the ports" x 3 firewall-cmd --reload
check "in the interface's zone" is "2376/tcp 2377/tcp 3376/tcp 2377/udp 4789/udp 4790/udp" \
	x 3 firewall-cmd --zone=work --list-ports
check "an encrypted network" in_swarm "$SWARMBOX" network create -d overlay --opt encrypted secret
for i in 1 3; do
	check "an image on h$i" make_image $i
	check "and a service" in_swarm "$SWARMBOX" service create -q --no-resolve-image --name "web$i" --network secret \
		--constraint "node.hostname==$(x $i hostname)" box /bin/busybox httpd -f -p 80 -h /bin
done
check "reaches the host behind firewalld" eventually 30 fetch_from 1 web3
check "and back" eventually 30 fetch_from 3 web1
lab_end
