# shellcheck shell=sh
# Makes a host a node of a swarm, and asks a node about its swarm. Runs as root, after
# install_engine.sh and configure_engine.sh.
#
# swarm.c appends the calls, and sets these variables before:
#   systemd_file, openrc_file  the texts of service_file.h: the service manager runs the daemon
#   api_port                   of the API with TLS
#   openssl_pattern            finds a binary with OpenSSL
# shellcheck disable=SC2154 # those variables

program=/usr/local/bin/swarmbox
# Flatcar's /usr is read-only.
[ -w /usr/local ] || program=/opt/bin/swarmbox
is_node() { [ -e /var/lib/swarmbox/node.json ]; }
links() { $program --install -s ${program%/*}; }

identify() {
	echo "@processor $(uname -m)"
	is_node || echo @outside yes
	[ -f $program ] || return 0
	echo "@sum $(sha256sum $program | cut -d ' ' -f 1)"
	echo "@version $($program --version 2>/dev/null | cut -d ' ' -f 2)"
	running=/var/lib/swarmbox/swarmbox
	[ -f $running ] || running=$program
	! grep -qs "$openssl_pattern" $running || echo @openssl yes
}

# Gives a service file the program's path, and the API a port with the engine's certificate.
adapt() {
	d=/etc/docker
	tls="--tlscacert $d/ca.pem --tlscert $d/server.pem --tlskey $d/server-key.pem"
	echo "$1" | sed "s,/usr/local/bin/swarmbox,$program,
		s,manager,& --host tcp://0.0.0.0:$api_port $tls,"
}

service() {
	if has_systemd; then
		put /etc/systemd/system/swarmbox.service 644 "$(adapt "$systemd_file")"
		systemctl -q enable swarmbox
	else
		put /etc/init.d/swarmbox 755 "$(adapt "$openrc_file")"
		rc-update -q add swarmbox default
	fi
	start swarmbox
}

# node NAME WORD...: names the host, and runs `swarmbox WORD...` unless it already is a node. Port
# 4790 is VXLAN inside the tunnel. It is opened because firewalld sees it there; our own rules drop
# it elsewhere.
node() {
	echo "$1" | tee /etc/hostname >/proc/sys/kernel/hostname
	grep -qw "$1" /etc/hosts || echo 127.0.1.1 "$1" >>/etc/hosts
	shift
	links
	allow 2377/tcp 2377/udp "$api_port/tcp" 4789/udp 4790/udp
	service
	for _attempt in $(seq 100); do $program info >/dev/null 2>&1 && break; sleep 0.2; done
	$program info >/dev/null || die 'the service swarmbox does not start'
	is_node || $program "$@"
	echo "@node $($program info --format '{{.Swarm.NodeID}}')"
}

# Prints the id and the role of the node that this host already is, waiting if it is restarting. If
# the node is stopped, starts its daemon directly, because the system service would also open the
# API's TCP port. The system service takes over later.
standing() {
	is_node || return 0
	$program info >/dev/null 2>&1 || $program manager --foreground=false >/dev/null 2>&1 || :
	for _attempt in $(seq 100); do
		# shellcheck disable=SC2046 # three words
		set -- $($program info --format '{{.Swarm.LocalNodeState}} {{.Swarm.NodeID}} {{if .Swarm.Cluster}}manager{{else}}worker{{end}}' 2>/dev/null)
		[ "${1:-}" != active ] || { echo "@node $2"; echo "@role $3"; return; }
		sleep 0.2
	done
	die "it has a node whose state is ${1:-stopped}: see 'swarmbox health' there"
}

knows() { $program node inspect "$1" >/dev/null 2>&1 || echo @stranger yes; }

# release ID: demotes the node and removes it. The removal is retried, because it succeeds only once
# the other managers have agreed to the demotion.
release() {
	$program node demote "$1" >/dev/null 2>&1 || :
	for _attempt in $(seq 50); do
		why=$($program node rm --force "$1" 2>&1) && return
		case $why in *'not found'*) return ;; esac
		sleep 0.2
	done
	die "$why"
}

# Prints the second, IPv6 address of a manager whose main address is IPv4. A new node reports it
# within seconds.
second() {
	for _attempt in $(seq 25); do
		a=$($program node inspect -f '{{.Description.SwarmboxSecondAddress}}' self) || :
		case $a in *:*) echo "@second $a" && return ;; esac
		sleep 0.2
	done
}

# Checks that the host has the address. A custom image may leave the private interface unconfigured.
holds() { grep -qFw "$1" /proc/net/fib_trie || echo @lacking yes; }

# Prints each node as ID=ADDRESS, and whether the swarm encrypts.
# shellcheck disable=SC2046,SC2086 # splitting into words makes one line of each list
survey() {
	ids=$($program node ls -q)
	nodes=$($program node inspect -f '{{.ID}}={{.Status.Addr}}' $ids)
	echo @nodes $nodes
	echo @encrypts $($program info --format '{{index .Swarm.Cluster.Spec.Labels "swarmbox.encryption"}}')
}

# arrived ID ADDRESS: waits until the managers have the node at that address.
arrived() {
	for _attempt in $(seq 300); do
		a=$($program node inspect -f '{{.Status.State}} {{.Status.Addr}}{{with .ManagerStatus}} {{.Addr}}{{end}}' "$1" 2>&1) || :
		case $a in "ready $2"|"ready $2 $2:"*) return ;; esac
		sleep 0.2
	done
	die "the node has not come back at $2: $a"
}

token() {
	is_node || { echo @outside yes; exit; }
	for _attempt in $(seq 50); do
		t=$($program swarm join-token -q "$1" 2>&1) && echo "@token $t" && return
		sleep 0.2
	done
	die "$t"
}
