#!/bin/bash
# Provisioning on a host that poses as one distribution after the other. Real: sshd, the shells, systemd and
# dockerd. Imitated: /etc/os-release, the engine's ExecStart, the package managers, firewalld, the kernel's
# modules and OpenRC.
. "$(dirname "$0")/../lib.sh"
export LAB_INIT=systemd
lab_begin 1
check "the host has a root of its own" not test "/proc/$("$LAB" pid 1)/root/usr" -ef /usr || lab_end
key=$(dirname "$("$LAB" dir 1)")/key
export MACHINE_STORAGE_PATH=$LAB_TMP/store
# Every sign that systemd or a shell would interpret.
odd="a 'b' \"c\" \$HOME \${HOME} %n \\t \`id\`;"

m() { x 0 "$SWARMBOX" machine "$@"; }
create() {
	m rm -f m >/dev/null
	m create -d generic --generic-ip-address "$("$LAB" ip 1)" --generic-ssh-key "$key" \
		--engine-label "odd=$odd" --engine-env "ODD=$odd" "$@" m
}
# `restart` provisions a host as `create` does a provider's new server. This one ignores the first request.
restart_m() {
	program shutdown <<<'rm /root/first 2>/dev/null && rm /run/swarmbox-machine-restarts || systemctl reboot'
	x 1 touch /root/first
	m restart m
}
# program NAME...: standard input becomes these programs of the host.
program() { x 1 sh -c 'cd /usr/local/bin && { echo "#!/bin/sh"; cat; } | tee "$@" >/dev/null && chmod +x "$@"' - "$@"; }
# pose ID ID_LIKE ARGUMENTS: that distribution without an engine; its package starts dockerd with ARGUMENTS.
pose() {
	x 1 sh -c 'printf "ID=%s\nID_LIKE=\"%s\"\n" "$1" "$2" >/etc/os-release
		printf "[Service]\nExecStart=\nExecStart=/usr/sbin/dockerd %b\n" "$3" >/root/start.conf
		rm -f /usr/sbin/dockerd /root/calls' - "$@"
}
got_odd_values() {
	is "--label=odd=$odd"$'\n'"ODD=$odd" x 1 sh -c 'cd /proc/$(pidof dockerd); cat cmdline environ | tr "\0" "\n" | grep -i odd='
}
# provisioned NAME CALL: create installs the engine by this call, and a second run leaves the engine alone.
provisioned() {
	local pid
	check "$1: create" create "${@:3}"
	check "$1: $2" has "^$2" x 1 cat /root/calls
	check "$1: options reach the engine unchanged" got_odd_values
	pid=$(x 1 pidof dockerd)
	check "$1: provision" m provision m
	check "$1: restarts nothing" is "$pid" x 1 pidof dockerd
}

x 1 sh -c 'cp /usr/sbin/dockerd /root; mkdir -p /etc/yum.repos.d /etc/systemd/system/docker.service.d'
program apt-get yum dnf apk pacman zypper <<'END'
! rm /root/locked 2>/dev/null || { echo 'E: Could not get lock /var/lib/apt/lists/lock'; exit 100; }
echo "${0##*/} $*" >>/root/calls
case $* in
*docker-buildx-plugin) exit 1 ;; # a system without it is provisioned, too
*modules-extra-*) [ -e /root/offered ] && : >/root/modules; exit ;;
*modules-extra) : >/root/next-kernel; exit ;;
esac
ln -f /root/dockerd /usr/sbin && cp /root/start.conf /etc/systemd/system/docker.service.d
END
program curl <<<'echo "apt-get from $2 with umask \$(umask)" >"$4"'
program firewall-cmd <<<'echo "$*" >>/root/firewall'

pose ubuntu debian '-H fd://'
x 1 touch /root/locked
provisioned "Ubuntu, whose packages are locked" 'apt-get .*install .*docker.io'
pose raspbian debian '-H fd:// $DOCKER_OPTS'
provisioned "Raspberry Pi OS" 'apt-get from https://192.0.2.1/i with umask 0022' --engine-install-url https://192.0.2.1/i
pose fedora '' '\\\n    --host=fd:// \\\n    $OPTIONS'
provisioned Fedora 'dnf -y install moby-engine'
check "and buildx" has '^dnf -y install docker-buildx' x 1 cat /root/calls
check "firewalld lets the engine's port through" has 'permanent --add-port=2376/tcp' x 1 cat /root/firewall
check "upgrade" m upgrade m
check "asks for the newest package" has 'dnf -y upgrade moby-engine' x 1 cat /root/calls
pose almalinux 'rhel centos fedora' '-H fd://'
provisioned AlmaLinux 'yum -y install docker-ce'
check "AlmaLinux 9 needs no more modules" not x 1 grep modules /root/calls
# pose_10: Rocky Linux 10, whose kernel lacks the engine's modules. A new kernel has them after a restart.
pose_10() {
	pose rocky 'rhel centos fedora' '-H fd://'
	x 1 sh -c 'systemctl stop docker.socket docker; echo VERSION_ID=10.1 >>/etc/os-release
		mkdir -p "/lib/modules/$(uname -r)"; rm -f /root/modules /root/offered /root/next-kernel; : >/run/old-kernel'
}
program modprobe <<<'[ -e /root/modules ] || { [ -e /root/next-kernel ] && [ ! -e /run/old-kernel ]; }'
x 1 ln -s ../bin/modprobe /usr/local/sbin/modprobe
pose_10
x 1 touch /root/offered
provisioned "Rocky Linux 10" "yum -y install kernel-modules-extra-$(uname -r | sed 's/+.*//')$"
pose_10
check "a host that existed is not restarted for a new kernel" has "restart the host, and repeat" create --keep
check "a new server is" has "Restarting with a new kernel" restart_m
check "and then has its engine" has "^m .* Running .* v2" m ls
x 1 rm /usr/local/{bin,sbin}/modprobe
pose amzn fedora '-H fd:// $OPTIONS'
provisioned "Amazon Linux" 'yum -y install docker$'
pose arch '' '-H fd://'
provisioned Arch 'pacman .* docker'
pose opensuse-leap 'suse opensuse' '$DOCKER_OPTS'
provisioned SUSE 'zypper -n install docker'
pose plan9 '' ''
check "an unknown system is named" has "OS type not recognized: plan9" create

pose flatcar coreos ''
x 1 sh -c 'ln /root/dockerd /usr/sbin && mount --bind -o ro /usr /usr'
check "Flatcar, whose /usr is read-only, becomes a swarm" create --swarm one
check "with swarmbox in /opt" has Leader m ssh m /opt/bin/swarmbox node ls
x 1 sh -c 'cp /opt/bin/swarmbox /opt/old && echo >>/opt/old && mv /opt/old /opt/bin/swarmbox'
check "upgrade replaces another swarmbox" has "Installing swarmbox" m upgrade m
check "which runs again" eventually 20 has Leader m ssh m /opt/bin/swarmbox node ls
x 1 sh -c 'systemctl stop swarmbox; rm /var/lib/swarmbox/node.json; umount -l /usr'

# A computer that has only dropbear's client.
mkdir "$LAB_TMP/bin"
ln -s "$(command -v dbclient)" "$LAB_TMP/bin"
dropbearconvert openssh dropbear "$key" "$LAB_TMP/dropbear" 2>/dev/null
check "create with dbclient" x 0 env PATH="$LAB_TMP/bin" HOME="$LAB_TMP" "$SWARMBOX" machine create -d generic \
	--generic-ip-address "$("$LAB" ip 1)" --generic-ssh-key "$LAB_TMP/dropbear" small

pose alpine '' ''
x 1 sh -c 'systemctl stop docker.socket docker; rm -r /run/systemd/system /etc/init.d/docker
	for p in sh sed tr seq mktemp grep; do ln -s "$(command -v busybox)" /usr/local/bin/$p; done'
program rc-update </dev/null
program rc-service <<'END'
. /etc/conf.d/docker
[ "$2" = start ] || eval "setsid -f dockerd $DOCKER_OPTS" >/dev/null 2>&1
END
provisioned "Alpine, with busybox" 'apk add .*docker'

# Debian's script for the engine, which OpenRC runs there. It does not wait for the engine.
x 1 sh -c 'echo ". /etc/default/docker" >/etc/init.d/docker'
program rc-service <<'END'
[ "$2" = restart ] || exit 0
while pidof dockerd >/dev/null; do kill $(pidof dockerd); sleep 0.2; done
. /etc/init.d/docker
setsid -f dockerd $DOCKER_OPTS >>/var/log/docker.log 2>&1
END
check "Debian with OpenRC refuses an option that its script would split" has "cannot pass an option" create
odd=plain
check "it takes others" create
check "which reach the engine" got_odd_values
check "an engine that fails there is noticed" has "old settings again: .*nonsense" create --engine-opt nonsense
check "and runs as before" got_odd_values
lab_end
