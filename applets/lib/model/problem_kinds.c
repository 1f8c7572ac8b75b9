/* The words of each kind of problem, see model/problem.h. */
#include "applets/lib/model/problem.h"

/* clang-format off */
/* A probe knows only that no answer came, so its remedy must not state a cause as a fact. */
#define OPEN_THE_TUNNEL \
	"Open UDP port 2377 on both and between the hosts (with ufw: ufw allow 2377/udp). Rules " \
	"of your own in nftables must also accept 4790/udp from the interface swarmbox0"
#define MAY_BE_FILTERED \
	"A firewall rule on one of both may drop the packets: see 'nft list ruleset', " \
	"'iptables -vnL'"
#define DNS_MAY_BE_FILTERED \
	"If that host has a firewall, allow port 53 from its interfaces sb-*. Otherwise see " \
	"'swarmbox logs' there"
#define MAY_DROP_LARGE \
	"the path may drop large packets. To test that, run 'ping -M do -s 1472 MANAGER' there; " \
	"if only a smaller size arrives, give both hosts' interfaces the MTU of the path"

#define GUEST_ADVICE \
	"If it is the host's disk, run 'swarmbox compose down' for the project that shares $2, " \
	"'swarmbox volume rm $2', and 'up'"

const struct problem_words problem_kinds[PROBLEM_KINDS] = {
	/* The host, before it runs a node */
	[PROBLEM_SOCKET] = { "socket", PROBLEM_WARNING, HITS_NOTHING,
		"no engine answers at $1",
		"Install and start Docker or Podman (podman.socket), or name its socket with "
		"--engine" },
	[PROBLEM_SWARM] = { "swarm", PROBLEM_WARNING, HITS_NOTHING,
		"its engine is in Docker's swarm mode",
		"See 'swarmbox import-swarm --help'" },
	[PROBLEM_FOLDER] = { "folder", PROBLEM_WARNING, HITS_NOTHING,
		"it cannot write to $1",
		"Name other folders: --data-dir on a disk, --run-dir in a tmpfs. All else may "
		"be read-only" },
	[PROBLEM_FULL] = { "full", PROBLEM_WARNING, HITS_TASKS,
		"it has only $1",
		"Make room: 'docker system prune'. On a full disk containers keep running, but "
		"a manager stores no changes" },
	[PROBLEM_UNFIT_DISK] = { "unfit_disk", PROBLEM_CRITICAL, HITS_TASKS,
		"its disk with $1 $2",
		"New tasks avoid this node. Remove files from a full disk: 'docker system prune'. "
		"Else see 'dmesg' there, and repair or replace the disk" },
	[PROBLEM_UNLIMITED_LOG] = { "unlimited_log", PROBLEM_NOTICE, HITS_SERVICE,
		"the log of service $1 has no size limit, and may fill the disk",
		"Run 'swarmbox swarm update --limit-logs', then 'swarmbox service update --force "
		"$1'" },
	[PROBLEM_ROOTLESS] = { "rootless", PROBLEM_WARNING, HITS_TASKS,
		"its engine is rootless, which is unsupported: tasks get no working networks, "
		"published ports or secrets",
		"Leave the swarm, and name an engine that runs as root with --engine. Docker's "
		"userns-remap keeps containers from being root, too" },
	[PROBLEM_SNAP] = { "snap", PROBLEM_WARNING, HITS_NOTHING,
		"its engine is Docker's snap, which runs neither backups off site nor acme-dns",
		"Install the engine from the distribution's packages, or from Docker's. The snap's "
		"volumes stay in $1: copy them before you remove it" },
	[PROBLEM_SELINUX] = { "selinux", PROBLEM_WARNING, HITS_SERVICE,
		"SELinux denies service $1 its mount of $2",
		"For the service's own files, run 'chcon -R -t container_file_t -l s0 $2', and "
		"let no mount share them with :Z. For a socket or the system's files, give the "
		"service 'security_opt: [label=disable]'" },
	[PROBLEM_SELINUX_RANGE] = { "selinux_range", PROBLEM_WARNING, HITS_TASKS,
		"its SELinux policy keeps a container's new files from all other containers, such "
		"as replicas and later tasks",
		"Run: echo '(defaultrange (file dir lnk_file sock_file fifo_file) target low)' "
		">shared.cil && semodule -i shared.cil" },
	[PROBLEM_SELINUX_INIT] = { "selinux_init", PROBLEM_WARNING, HITS_SERVICE,
		"SELinux denies service $1 the engine's program for 'init: true'",
		"Run: echo '(allow container_t bin_t (file (entrypoint execute map read)))' "
		">init.cil && semodule -i init.cil" },
	[PROBLEM_SLOW] = { "slow", PROBLEM_NOTICE, HITS_NOTHING,
		"its disk needs $1 ms for a sync",
		"Use it as a worker, or a faster disk: each change waits for most managers' "
		"disks" },
	[PROBLEM_NOEXEC] = { "noexec", PROBLEM_NOTICE, HITS_NOTHING,
		"it cannot run programs in $1",
		"Mount it without noexec. Only 'swarmbox upgrade' needs that" },
	[PROBLEM_RUN_ON_DISK] = { "run_on_disk", PROBLEM_WARNING, HITS_NOTHING,
		"it refuses secrets and sent files, because $1 is on a disk",
		"Mount a tmpfs there on the host, then restart the daemon. 'swarmbox logs' says "
		"why it could not mount one itself" },
	[PROBLEM_MEMORY] = { "memory", PROBLEM_NOTICE, HITS_NOTHING,
		"it has only $1 MB of memory",
		"That is enough for swarmbox, but hardly for dockerd: add swap, or use Podman" },
	[PROBLEM_MEMORY_LIMIT] = { "memory_limit", PROBLEM_WARNING, HITS_MEMORY_LIMITS,
		"its engine discards memory limits: the kernel's memory cgroup is off",
		"Add cgroup_enable=memory to the kernel's command line (Raspberry Pi OS: "
		"/boot/firmware/cmdline.txt), and reboot" },
	[PROBLEM_CLOCK] = { "clock", PROBLEM_WARNING, HITS_NOTHING,
		"its clock is not set",
		"Install chrony, or run 'date -s'. Until then it works as a node, but creates "
		"no swarm and issues no certificate" },

	/* The daemon, its rights and its processes */
	[PROBLEM_CRASHES] = { "crashes", PROBLEM_CRITICAL, HITS_NOTHING,
		"its manager has crashed $1 times",
		"If it keeps crashing, start the managers with --safe-mode (or "
		"SWARMBOX_SAFE_MODE=1), undo the last change that 'swarmbox audit' shows, and "
		"start them normally" },
	[PROBLEM_SAFE_MODE] = { "safe-mode", PROBLEM_WARNING, HITS_NOTHING,
		"its manager is in safe mode, and runs no control loop when it leads",
		"After the repair, restart it without --safe-mode and SWARMBOX_SAFE_MODE" },
	[PROBLEM_TIME_AHEAD] = { "time_ahead", PROBLEM_NOTICE, HITS_NOTHING,
		"the swarm's time is ahead of its clock by $2, and so are new time stamps",
		"Check the managers' clocks. If they are right now, nothing is left to do: logins, "
		"tokens and schedules follow the leader's clock" },
	[PROBLEM_OLDER_SWARM] = { "older_swarm", PROBLEM_WARNING, HITS_NOTHING,
		"the swarm is too old for its swarmbox, so it only keeps its containers running",
		"Install that version on all managers, and hold no level" },
	[PROBLEM_ENGINE] = { "engine", PROBLEM_WARNING, HITS_TASKS,
		"its $1",
		"Start the engine there" },
	[PROBLEM_ENGINE_WARNING] = { "engine_warning", PROBLEM_NOTICE, HITS_SERVICE,
		"its engine warns about the containers of service $1: $2",
		"They run all the same. Change that setting of the service, or the host" },
	[PROBLEM_HELPER] = { "helper", PROBLEM_WARNING, HITS_PROCESS,
		"its process $1 keeps ending ($2)",
		"That host's log has the reason: 'journalctl -u swarmbox', or "
		"/run/swarmbox/swarmbox.log" },
	[PROBLEM_ALERTS] = { "alerts", PROBLEM_WARNING, HITS_NOTHING,
		"its alerts do not arrive: $2",
		"Correct --notify or --notify-format of 'swarmbox swarm update', and run "
		"'swarmbox health --test-alert'" },
	[PROBLEM_IMAGE_OPTION] = { "container", PROBLEM_NOTICE, HITS_NOTHING,
		"its container lacks '$1', which is needed for $2",
		"Remove swarmbox's container, and run it again with that option and the same "
		"volume" },
	[PROBLEM_UNSEEN_FOLDER] = { "unseen-folder", PROBLEM_WARNING, HITS_FOLDER,
		"its container lacks '$2', so the folder $1 can neither move nor be saved",
		"Remove swarmbox's container, and run it again with that option and the same "
		"volume" },
	[PROBLEM_CONTAINER_MOUNT] = { "container-mount", PROBLEM_NOTICE, HITS_NOTHING,
		"copies and backups omit the file system that a container has mounted on $1, and "
		"cannot read the files that it hides",
		"If its container has gone, run 'umount $1' there. " GUEST_ADVICE },
	[PROBLEM_MOUNTED_DATA] = { "mount-unsaved", PROBLEM_WARNING, HITS_FOLDER,
		"a service writes to $1, but copies and backups omit that mount as a container's",
		GUEST_ADVICE ". Else add :ro, or name the target in swarmbox.backup.exclude" },
	[PROBLEM_DEAD_MOUNT] = { "dead-mount", PROBLEM_WARNING, HITS_FOLDER,
		"a container has left its mount on $1, which no longer answers",
		"Run 'umount -l $1' on that host, and restart the services that use it" },
	[PROBLEM_STALE_FILES] = { "stale-files", PROBLEM_WARNING, HITS_SERVICE,
		"$2 has changed, but a task of service $1 reads an older copy",
		"Run 'swarmbox compose up -d' in the project's folder" },
	[PROBLEM_UNSAVED] = { "assignments-unsaved", PROBLEM_WARNING, HITS_TASKS,
		"it cannot update its stored assignments: $2",
		"Repair its disk, or make room there. Until then it needs a manager after a boot" },
	[PROBLEM_UNRECALLED] = { "assignments-damaged", PROBLEM_CRITICAL, HITS_TASKS,
		"it cannot read its stored assignments, and waits for a manager: $2",
		"Connect it to a manager, and check its disk" },
	[PROBLEM_COMPOSE] = { "compose", PROBLEM_WARNING, HITS_PROJECT,
		"Docker's Compose runs $1 beside the swarm's project $2",
		"Both may write to the same data, or each to its own: run 'docker rm -f $1' there, "
		"which keeps the volumes, and use 'swarmbox compose' for this project. If that is "
		"another application, start it again under another name, with -p" },
	[PROBLEM_DISPLACED] = { "displaced", PROBLEM_CRITICAL, HITS_SERVICE,
		"Docker's Compose has stopped a task of service $1, and runs containers of its own",
		"Run 'docker compose -p $2 down' at that engine, and then 'swarmbox compose up "
		"-d'. After 'swarmbox docker-socket on', a manager refuses Docker's Compose" },
	[PROBLEM_OLD_CONTAINER] = { "old-container", PROBLEM_NOTICE, HITS_NOTHING,
		"its old container $1 has files outside of volumes, which the new container "
		"lacks ($2)",
		"On that host, 'docker diff $1' lists them, and 'docker cp $1:PATH .' fetches "
		"them. The container stays until the project's next 'up'" },
	[PROBLEM_OOM] = { "oom", PROBLEM_WARNING, HITS_SERVICE,
		"its kernel has killed a process of service $1 for lack of memory",
		"Raise the service's limit (mem_limit, or --limit-memory), or free memory on the "
		"host. This warning ends with another limit, or an hour after the last kill" },
	[PROBLEM_RENAMED] = { "renamed", PROBLEM_WARNING, HITS_TASKS,
		"its host's name has changed from $2 to $1, which the node takes at the daemon's "
		"next start",
		"A constraint node.hostname==$2 then stops its tasks. Give the host its former "
		"name, or change such constraints and restart swarmbox there" },
	[PROBLEM_STOP_HANGS] = { "stop_hangs", PROBLEM_WARNING, HITS_CONTAINER,
		"the container $1 does not stop",
		"Tasks that need its volumes wait. Look there for a disk or mount that hangs, and "
		"try 'docker kill'; if that fails, reboot the host" },
	[PROBLEM_HIDDEN_CONTAINER] = { "hidden_container", PROBLEM_WARNING, HITS_CONTAINER,
		"its engine has lost the container $1, which still runs as process $2",
		"Tasks that need its volumes wait. Run 'kill $2' there, and 'kill -9 $2' if the "
		"program ignores that. Or undo the change of the engine's storage" },

	/* The kernel and the firewall */
	[PROBLEM_IPTABLES] = { "iptables", PROBLEM_WARNING, HITS_TRAFFIC,
		"its firewall cannot be opened for containers",
		"Install iptables, or see 'swarmbox logs' there. Until then there are no "
		"virtual IPs" },
	[PROBLEM_NFTABLES] = { "nftables", PROBLEM_WARNING, HITS_TRAFFIC,
		"its kernel refuses nftables: $1",
		"Run 'modprobe nf_tables' (OpenWrt: install kmod-nft-nat, kmod-nft-fib). Until "
		"then lb relays published ports, and there are no virtual IPs or encrypted "
		"networks" },
	[PROBLEM_VXLAN] = { "vxlan", PROBLEM_WARNING, HITS_NETWORKS,
		"its kernel refuses VXLAN: $1",
		"Run 'modprobe vxlan' (OpenWrt: install kmod-vxlan; Ubuntu: "
		"linux-modules-extra). Until then published ports work, but networks connect "
		"only containers on the same node" },
	[PROBLEM_BRIDGE] = { "bridge", PROBLEM_WARNING, HITS_NETWORKS,
		"its kernel lacks br_netfilter",
		"Run 'modprobe br_netfilter' (OpenWrt: install kmod-br-netfilter; RHEL 10: "
		"kernel-modules-extra). Until then names resolve to tasks, not to virtual IPs, "
		"and tasks are not isolated from each other in the ingress network" },
	[PROBLEM_FORWARDING] = { "forwarding", PROBLEM_WARNING, HITS_TRAFFIC,
		"it forwards no packets, so containers reach no other network: $2",
		"Run 'sysctl -w $1=1' there" },
	[PROBLEM_CLOSED_PORT] = { "closed-port", PROBLEM_WARNING, HITS_PORT,
		"$1",
		"Run '$2' there. If it should stay closed, give the port's services the label "
		"swarmbox.probes=off" },
	[PROBLEM_CLOSED_VXLAN] = { "closed-vxlan", PROBLEM_WARNING, HITS_NETWORKS,
		"$1",
		"Run '$2' there" },
	[PROBLEM_CLOSED_TUNNEL] = { "closed-tunnel", PROBLEM_WARNING, HITS_ENCRYPTED,
		"$1",
		"Run '$2' there" },
	[PROBLEM_CLOSED_VRRP] = { "closed-vrrp", PROBLEM_WARNING, HITS_TRAFFIC,
		"$1",
		"Run '$2' there" },
	[PROBLEM_PORT_ADDRESS] = { "port_address", PROBLEM_WARNING, HITS_ADDRESS,
		"no running node has the address $1, so $2 is open nowhere",
		"Start the VPN or the node with that address, or correct it. If a router or the "
		"cloud translates it, name the host's own address" },
	[PROBLEM_SUBNET] = { "subnet", PROBLEM_WARNING, HITS_NETWORK,
		"the subnet of network $1 overlaps its route to $2",
		"Create the network again, with another --subnet. Until then, either its tasks "
		"or the hosts at these addresses cannot be reached from this node" },
	[PROBLEM_DIVERTED] = { "diverted", PROBLEM_WARNING, HITS_TRAFFIC,
		"its routes send the packets for the tasks in $1 elsewhere, from its address $2",
		"A VPN that takes all traffic does that, as with an exit node. Let the VPN spare "
		"local networks (tailscale set --exit-node-allow-lan-access), or run 'ip rule add "
		"to $1 lookup main priority 100' there" },
	[PROBLEM_NETWORK_MTU] = { "network_mtu", PROBLEM_WARNING, HITS_NETWORK,
		"the MTU of network $1 is too large for the way to other nodes ($2), so large "
		"packets get lost",
		"A node creates a network again when no container uses it. Run 'swarmbox node "
		"update --availability drain' for one such node at a time, and make it active when "
		"its tasks have stopped. A network with an MTU option needs a smaller one" },
	[PROBLEM_LEFTOVER_NETWORK] = { "leftover_network", PROBLEM_NOTICE, HITS_NOTHING,
		"its engine cannot remove the bridge of network $1: $2",
		"Remove or disconnect the containers that 'docker network inspect $1' lists at "
		"that engine's own socket. If it lists none, restart the engine. The node then "
		"removes the bridge" },
	[PROBLEM_FAMILY] = { "family", PROBLEM_WARNING, HITS_NETWORKS,
		"it has only IPv6, and $1 only IPv4, so their tasks cannot reach each other",
		"Give one of them an address of the other family, on the interface of its swarm "
		"address" },
	[PROBLEM_IPV6_RULES] = { "ipv6-rules", PROBLEM_WARNING, HITS_NETWORKS,
		"$1 refuses the rules for IPv6, so its networks are not isolated or translated in "
		"that family",
		"Install ip6tables and the kernel's modules for IPv6 in nftables (OpenWrt: "
		"kmod-nft-nat, kmod-nft-fib). swarmbox tries again within an hour, or when it "
		"restarts" },
	[PROBLEM_IPV6_PORT] = { "ipv6-port", PROBLEM_WARNING, HITS_PORT,
		"it cannot open port $1 for IPv6 clients: $2",
		"Stop the program that has the port ('ss -6lnp' names it), or choose another "
		"port" },
	[PROBLEM_ADDRESS] = { "address", PROBLEM_WARNING, HITS_TRAFFIC,
		"it lacks its address ($1), and waits for it",
		"Start the VPN, or give the host that address again. For another address, run "
		"'swarmbox join --advertise-addr' there, or leave first for another data path; "
		"the only manager needs 'swarmbox init "
		"--force-new-cluster --advertise-addr ADDRESS'" },

	/* Names and the tunnel */
	[PROBLEM_DNS_PORT] = { "dns-port", PROBLEM_CRITICAL, HITS_NETWORKS,
		"its containers cannot resolve names, as dns cannot listen at $1 ($2)",
		"If the port is in use, 'ss -lnptu' shows the program: limit it to its own "
		"addresses. dns needs CAP_NET_BIND_SERVICE, and without nftables or VXLAN it needs "
		"port 53 itself" },
	[PROBLEM_DNS_SERVERS] = { "dns-servers", PROBLEM_WARNING, HITS_NETWORKS,
		"its containers cannot resolve outside names: the DNS servers in $1 do not answer",
		"Correct these servers, or let the node reach their port 53" },
	[PROBLEM_TUN] = { "tun", PROBLEM_WARNING, HITS_ENCRYPTED,
		"its kernel has neither WireGuard nor /dev/net/tun",
		"Run 'modprobe wireguard' or 'modprobe tun' (OpenWrt: install kmod-wireguard). A "
		"swarm of several nodes needs one of them to encrypt" },
	[PROBLEM_TUNNEL_RIGHTS] = { "tunnel-rights", PROBLEM_CRITICAL, HITS_ENCRYPTED,
		"it lacks a right for encrypted networks ($2)",
		"Give swarmbox CAP_NET_ADMIN, and access to /dev/net/tun unless the kernel has "
		"WireGuard. In a container: --cap-add NET_ADMIN --device /dev/net/tun" },
	[PROBLEM_TUNNEL] = { "tunnel", PROBLEM_CRITICAL, HITS_ENCRYPTED,
		"its encrypted networks reach no other node ($2)",
		"They need nftables, and no other program may have UDP port 2377 or the interface "
		"swarmbox0" },
	[PROBLEM_HANDSHAKE] = { "handshake", PROBLEM_WARNING, HITS_ENCRYPTED,
		"its tunnel for encrypted networks gets no packets from $1",
		OPEN_THE_TUNNEL },

	/* Images and transfers */
	[PROBLEM_IMAGE] = { "image", PROBLEM_WARNING, HITS_IMAGE_WAITERS,
		"it cannot get the image $1: $2",
		"Check the name, the registry and the login (--with-registry-auth); a registry's "
		"limit is often higher with a login. Or build the image on a manager, and run "
		"'swarmbox image push'" },
	[PROBLEM_PULL] = { "pull", PROBLEM_NOTICE, HITS_IMAGE_TASKS,
		"it uses its earlier version of $1, as the pull fails: $2",
		"It tries again. When the registry answers, 'swarmbox service update --force' "
		"starts the new version. Without a registry, use 'swarmbox image push'" },
	[PROBLEM_SECOND_COPY] = { "spare", PROBLEM_WARNING, HITS_IMAGE,
		"it cannot get the second copy of the pushed image $1: $2",
		"Open TCP port 2377 between the hosts, or make room on their disks. Until then "
		"only one node has that version" },

	/* lb and certificates */
	[PROBLEM_CERTIFICATE_UNUSABLE] = { "certificate_unusable", PROBLEM_WARNING,
		HITS_CERTIFICATE,
		"the certificate $1 cannot be loaded: $2",
		"Give it the chain and its key in PEM, with 'swarmbox secret rotate'. Until then "
		"lb shows the last good certificate, if it has had any" },
	[PROBLEM_CERTIFICATE_ENDING] = { "certificate_expiring", PROBLEM_WARNING, HITS_CERTIFICATE,
		"the certificate $1 expires at $2",
		"Replace it with 'swarmbox secret rotate'. For an automatic certificate, see why "
		"its renewal fails" },
	[PROBLEM_CERTIFICATE_ENDED] = { "certificate_expired", PROBLEM_CRITICAL, HITS_CERTIFICATE,
		"the certificate $1 expired at $2",
		"Clients refuse it. Replace it with 'swarmbox secret rotate'. For an automatic "
		"certificate, see why its renewal fails" },
	[PROBLEM_CERTIFICATE_EARLY] = { "certificate_early", PROBLEM_WARNING, HITS_CERTIFICATE,
		"the certificate $1 is not valid before $2",
		"Check the clock there. If it is right, clients refuse it until then" },
	[PROBLEM_CERTIFICATE_HOST] = { "certificate_host", PROBLEM_WARNING, HITS_LACKING_HOST,
		"the certificate $1 lacks the name $2, which its route has",
		"Clients refuse it for that name. Give the route a certificate that has the name "
		"among its alternative names, or acme" },
	[PROBLEM_RENEWAL] = { "renewal", PROBLEM_WARNING, HITS_HOST,
		"it gets no automatic certificate for $1: $2",
		"A rate limit ends by itself. With acme-dns, check any CNAME that the reason "
		"names, and the token in that secret. Otherwise the name must lead to this swarm, "
		"and its port 80 must be open to the internet. "
		"To try again at once, remove the secret whose name begins with acme_order-" },
	[PROBLEM_PROTECTION] = { "protection", PROBLEM_WARNING, HITS_ROUTE,
		"its route $1 refuses clients: $2",
		"Correct the route's labels, or the secret with 'swarmbox secret rotate'. "
		"lb serves no request without the route's protection" },

	/* What a node's probes find */
	[PROBLEM_TCP] = { "tcp", PROBLEM_WARNING, HITS_NOTHING,
		"it cannot connect to the manager at $1",
		"Open TCP port 2377 there and between the hosts (with ufw: ufw allow 2377/tcp)" },
	[PROBLEM_UDP] = { "udp", PROBLEM_WARNING, HITS_NETWORKS,
		"it receives no packets of the swarm's networks from $1",
		"Open UDP port 4789, or init's --data-path-port, between the hosts, in both "
		"directions: ufw allow 4789/udp. On VMware, run 'ethtool -K DEVICE "
		"tx-checksum-ip-generic off' on each host" },
	[PROBLEM_MTU] = { "mtu", PROBLEM_WARNING, HITS_NETWORKS,
		"it receives small packets from $1, but no full ones",
		"Give both hosts' interfaces the MTU of the path, and create the networks again" },
	[PROBLEM_CONTAINERS] = { "containers", PROBLEM_WARNING, HITS_NETWORKS,
		"its containers cannot reach those on $1",
		MAY_BE_FILTERED },
	[PROBLEM_ENCRYPTED] = { "encrypted", PROBLEM_WARNING, HITS_ENCRYPTED,
		"its containers in encrypted networks cannot reach those on $1",
		OPEN_THE_TUNNEL },
	[PROBLEM_NAMES] = { "names", PROBLEM_WARNING, HITS_NETWORK,
		"its containers get no answer from dns in the network $1",
		DNS_MAY_BE_FILTERED },
	[PROBLEM_PORT_UNREACHED] = { "port_unreached", PROBLEM_WARNING, HITS_PORT,
		"at $1 it cannot reach $2",
		"A firewall may drop them there, on the way, or on a task's node: see 'nft list "
		"ruleset', 'iptables -vnL'. If that is wanted, give the service the label "
		"swarmbox.probes=off" },
	[PROBLEM_ROUTE_UNREACHED] = { "route_unreached", PROBLEM_WARNING, HITS_PORT,
		"at $1 it cannot reach lb's port $2",
		"Open that port there and on the way (with ufw: ufw allow $2/tcp). If it should "
		"stay closed, give the routes' services the label swarmbox.probes=off" },
	[PROBLEM_NETWORK_UNREACHED] = { "network_unreached", PROBLEM_WARNING, HITS_PEER_NETWORK,
		"it cannot reach the tasks on $1 in the network $2",
		MAY_BE_FILTERED },
	[PROBLEM_FULL_UNREACHED] = { "full_unreached", PROBLEM_WARNING, HITS_NETWORKS,
		"its small packets reach $1, but no full ones",
		"Give both hosts' interfaces the MTU of the path, and create the networks again. "
		"After the first IPv6 node has joined or the last has left, it is enough to drain "
		"each older node once" },
	[PROBLEM_DNS_UNREACHED] = { "dns_unreached", PROBLEM_WARNING, HITS_PEER,
		"dns on $1 does not answer tasks in the network $2",
		DNS_MAY_BE_FILTERED },
	[PROBLEM_NOT_LISTENING] = { "not_listening", PROBLEM_NOTICE, HITS_SERVICE,
		"the tasks of service $1 refuse connections to their port $2",
		"Publish or route the port at which the program listens, and let it listen at "
		"0.0.0.0" },
	[PROBLEM_HANGS] = { "hangs", PROBLEM_WARNING, HITS_PROCESS,
		"its process $1 hangs",
		"swarmbox replaces it within seconds. If that recurs, see whether the host lacks "
		"memory" },
	[PROBLEM_NETMAP] = { "netmap", PROBLEM_WARNING, HITS_TRAFFIC,
		"its lb and dns do not learn of changes: $2",
		"Make room in that folder, or make it writable" },
	[PROBLEM_LISTEN] = { "listen", PROBLEM_WARNING, HITS_PORT,
		"it does not serve port $1: $2",
		"If another program has that port ('ss -lntup' names it), stop it, or give the "
		"service another port" },
	[PROBLEM_FAILED] = { "failed", PROBLEM_NOTICE, HITS_NOTHING,
		"it was not checked: $1",
		"Try again" },
	[PROBLEM_DOWN] = { "down", PROBLEM_WARNING, HITS_NOTHING,
		"it is $1, and was not checked",
		"If swarmbox does not run there, start it: swarmbox manager. Otherwise TCP port "
		"2377 of the managers may be closed to it, or " MAY_DROP_LARGE },
	[PROBLEM_UNANSWERED] = { "unanswered", PROBLEM_WARNING, HITS_NOTHING,
		"it is ready, but has not answered the check in time",
		"Try again. If that recurs, the host may be overloaded, or " MAY_DROP_LARGE },
};
/* clang-format on */
