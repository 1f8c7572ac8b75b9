/* The texts of each kind of problem, see model/problem.h.
 *
 * A row ends with its sentence for docs/reference/health.md, which only tools/docs reads, or with
 * ONLY_IN_DOCTOR if `health` never shows that kind.
 */
#include "applets/lib/model/problem.h"

#ifndef WHEN
#define WHEN(sentence)
#endif
#define ONLY_IN_DOCTOR WHEN("")

/* clang-format off */
/* Remedies for failed network probes. A probe shows only that no answer came, so these texts must
 * not state a cause as a fact. */
#define OPEN_THE_TUNNEL \
	"Open UDP port 2377 on both and between the hosts (with ufw: ufw allow 2377/udp). Rules " \
	"of your own in nftables must also accept 4790/udp from the interface swarmbox0"
#define MAY_BE_FILTERED \
	"A firewall rule on either host may drop the packets: see 'nft list ruleset', " \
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
	[PROBLEM_SOCKET] = { "socket", SEVERITY_WARNING, HITS_NOTHING,
		"no engine answers at $1",
		"Install and start Docker or Podman (podman.socket), or name its socket with "
		"--engine"
		ONLY_IN_DOCTOR },
	[PROBLEM_SWARM] = { "swarm", SEVERITY_WARNING, HITS_NOTHING,
		"its engine is in Docker's swarm mode",
		"See 'swarmbox import-swarm --help'"
		ONLY_IN_DOCTOR },
	[PROBLEM_FOLDER] = { "folder", SEVERITY_WARNING, HITS_NOTHING,
		"it cannot write to $1",
		"Choose other folders: --data-dir on a disk, --run-dir in a tmpfs. Everything else "
		"may be read-only"
		ONLY_IN_DOCTOR },
	[PROBLEM_FULL] = { "full", SEVERITY_WARNING, HITS_TASKS,
		"it has only $1",
		"Make room: 'docker system prune'. On a full disk containers keep running, but "
		"a manager stores no changes"
		ONLY_IN_DOCTOR },
	[PROBLEM_UNFIT_DISK] = { "unfit_disk", SEVERITY_CRITICAL, HITS_TASKS,
		"its disk with $1 $2",
		"New tasks avoid this node. Remove files from a full disk: 'docker system prune'. "
		"Else see 'dmesg' there, and repair or replace the disk"
		WHEN("A file system of the node is [unfit for "
		     "use](monitoring.md#full-disks-and-log-rotation), so new tasks avoid the "
		     "node.") },
	[PROBLEM_UNLIMITED_LOG] = { "unlimited_log", SEVERITY_NOTICE, HITS_SERVICE,
		"the log of service $1 has no size limit, and may fill the disk",
		"Run 'swarmbox swarm update --limit-logs', then 'swarmbox service update --force "
		"$1'"
		ONLY_IN_DOCTOR },
	[PROBLEM_ROOTLESS] = { "rootless", SEVERITY_WARNING, HITS_TASKS,
		"its engine is rootless, which is unsupported: tasks get no working networks, "
		"published ports or secrets",
		"Leave the swarm, and name an engine that runs as root with --engine. Docker's "
		"userns-remap keeps containers from being root, too"
		WHEN("The engine is rootless, which swarmbox does not support.") },
	[PROBLEM_SNAP] = { "snap", SEVERITY_WARNING, HITS_NOTHING,
		"its engine is Docker's snap, which runs neither backups off site nor acme-dns",
		"Install the engine from the distribution's packages, or from Docker's. The snap's "
		"volumes stay in $1: copy them before you remove it"
		ONLY_IN_DOCTOR },
	[PROBLEM_SELINUX] = { "selinux", SEVERITY_WARNING, HITS_SERVICE,
		"SELinux denies service $1 its mount of $2",
		"For the service's own files, run 'chcon -R -t container_file_t -l s0 $2', and "
		"let no mount share them with :Z. For a socket or the system's files, give the "
		"service 'security_opt: [label=disable]'"
		ONLY_IN_DOCTOR },
	[PROBLEM_SELINUX_RANGE] = { "selinux_range", SEVERITY_WARNING, HITS_TASKS,
		"its SELinux policy keeps a container's new files from all other containers, such "
		"as replicas and later tasks",
		"Run: echo '(defaultrange (file dir lnk_file sock_file fifo_file) target low)' "
		">shared.cil && semodule -i shared.cil"
		ONLY_IN_DOCTOR },
	[PROBLEM_SELINUX_INIT] = { "selinux_init", SEVERITY_WARNING, HITS_SERVICE,
		"SELinux denies service $1 the engine's program for 'init: true'",
		"Run: echo '(allow container_t bin_t (file (entrypoint execute map read)))' "
		">init.cil && semodule -i init.cil"
		ONLY_IN_DOCTOR },
	[PROBLEM_SLOW] = { "slow", SEVERITY_NOTICE, HITS_NOTHING,
		"its disk needs $1 ms for a sync",
		"Use it as a worker, or a faster disk: each change waits for most managers' "
		"disks"
		ONLY_IN_DOCTOR },
	[PROBLEM_NOEXEC] = { "noexec", SEVERITY_NOTICE, HITS_NOTHING,
		"it cannot run programs in $1",
		"Mount it without noexec. Only 'swarmbox upgrade' needs that"
		ONLY_IN_DOCTOR },
	[PROBLEM_RUN_ON_DISK] = { "run_on_disk", SEVERITY_WARNING, HITS_NOTHING,
		"it refuses secrets and the files that are copied to nodes, because $1 is on a "
		"disk",
		"Mount a tmpfs there on the host, then restart the daemon. 'swarmbox logs' says "
		"why it could not mount one itself"
		ONLY_IN_DOCTOR },
	[PROBLEM_MEMORY] = { "memory", SEVERITY_NOTICE, HITS_NOTHING,
		"it has only $1 MB of memory",
		"That is enough for swarmbox, but hardly for dockerd: add swap, or use Podman"
		ONLY_IN_DOCTOR },
	[PROBLEM_MEMORY_LIMIT] = { "memory_limit", SEVERITY_WARNING, HITS_MEMORY_LIMITS,
		"its engine discards memory limits: the kernel's memory cgroup is off",
		"Add cgroup_enable=memory to the kernel's command line (Raspberry Pi OS: "
		"/boot/firmware/cmdline.txt), and reboot"
		WHEN("A task has a memory limit, but the kernel's memory cgroup is off.") },
	[PROBLEM_CLOCK] = { "clock", SEVERITY_WARNING, HITS_NOTHING,
		"its clock is not set",
		"Install chrony, or run 'date -s'. Until then it works as a node, but creates "
		"no swarm and issues no certificate"
		ONLY_IN_DOCTOR },

	/* The daemon, its rights and its processes */
	[PROBLEM_CRASHES] = { "crashes", SEVERITY_CRITICAL, HITS_NOTHING,
		"its manager has crashed $1 times",
		"If it keeps crashing, start the managers with --safe-mode (or "
		"SWARMBOX_SAFE_MODE=1), undo the last change that 'swarmbox audit' shows, and "
		"start them normally"
		WHEN("The node's manager has [crashed "
		     "repeatedly](troubleshooting.md#the-managers-keep-crashing).") },
	[PROBLEM_SAFE_MODE] = { "safe-mode", SEVERITY_WARNING, HITS_NOTHING,
		"its manager is in safe mode, and runs no control loop when it leads",
		"After the repair, restart it without --safe-mode and SWARMBOX_SAFE_MODE"
		WHEN("The node's manager runs in safe mode.") },
	[PROBLEM_TIME_AHEAD] = { "time_ahead", SEVERITY_NOTICE, HITS_NOTHING,
		"the swarm's time is ahead of its clock by $2, and so are new time stamps",
		"Check the managers' clocks. If they are right now, nothing is left to do: logins, "
		"tokens and schedules follow the leader's clock"
		WHEN("The swarm's time is a minute or more ahead of this manager's clock, "
		     "because the leader's clock is or was ahead.") },
	[PROBLEM_OLDER_SWARM] = { "older_swarm", SEVERITY_WARNING, HITS_NOTHING,
		"the swarm is too old for its swarmbox, so it only keeps its containers running",
		"Install this node's version on all managers, and do not use --hold-level"
		WHEN("The swarm is [too old](nodes.md#a-node-that-is-too-old) for this node's "
		     "version.") },
	[PROBLEM_ENGINE] = { "engine", SEVERITY_WARNING, HITS_TASKS,
		"its $1",
		"Start the engine there"
		ONLY_IN_DOCTOR },
	[PROBLEM_ENGINE_WARNING] = { "engine_warning", SEVERITY_NOTICE, HITS_SERVICE,
		"its engine warns about the containers of service $1: $2",
		"The containers still run. Change that setting of the service, or the host"
		WHEN("The engine has warned about a setting of a service's containers.") },
	[PROBLEM_HELPER] = { "helper", SEVERITY_WARNING, HITS_PROCESS,
		"its process $1 keeps ending ($2)",
		"That host's log has the reason: 'journalctl -u swarmbox', or "
		"/run/swarmbox/swarmbox.log"
		WHEN("A process of swarmbox, such as `lb` or `dns`, keeps exiting.") },
	[PROBLEM_ALERTS] = { "alerts", SEVERITY_WARNING, HITS_NOTHING,
		"its alerts do not arrive: $2",
		"Correct --notify or --notify-format of 'swarmbox swarm update', and run "
		"'swarmbox health --test-alert'"
		WHEN("The web hook refuses the alerts, or does not answer.") },
	[PROBLEM_IMAGE_OPTION] = { "container", SEVERITY_NOTICE, HITS_NOTHING,
		"its container lacks '$1', which is needed for $2",
		"Remove swarmbox's container, and run it again with that option and the same "
		"volume"
		WHEN("swarmbox runs in a container that lacks an option that it needs.") },
	[PROBLEM_UNSEEN_FOLDER] = { "unseen-folder", SEVERITY_WARNING, HITS_FOLDER,
		"its container lacks '$2', so the folder $1 can neither move nor be saved",
		"Remove swarmbox's container, and run it again with that option and the same "
		"volume"
		WHEN("swarmbox runs in a container that does not mount a service's folder, so "
		     "it cannot move or back up that folder.") },
	[PROBLEM_CONTAINER_MOUNT] = { "container-mount", SEVERITY_NOTICE, HITS_NOTHING,
		"copies and backups omit the file system that a container has mounted on $1, and "
		"cannot read the files that it hides",
		"If its container has gone, run 'umount $1' there. " GUEST_ADVICE
		WHEN("A container has [mounted a file "
		     "system](mounts.md#fuse-and-mount-propagation) that copies and backups "
		     "omit.") },
	[PROBLEM_MOUNTED_DATA] = { "mount-unsaved", SEVERITY_WARNING, HITS_FOLDER,
		"a service writes to $1, but copies and backups omit it, because a container has "
		"mounted it",
		GUEST_ADVICE ". Else add :ro, or name the target in swarmbox.backup.exclude"
		WHEN("A service writes to a file system that a container has mounted, which "
		     "copies and backups omit.") },
	[PROBLEM_DEAD_MOUNT] = { "dead-mount", SEVERITY_WARNING, HITS_FOLDER,
		"a container has left its mount on $1, which no longer answers",
		"Run 'umount -l $1' on that host, and restart the services that use it"
		WHEN("A container has left a mount behind that no longer answers.") },
	[PROBLEM_STALE_FILES] = { "stale-files", SEVERITY_WARNING, HITS_SERVICE,
		"$2 has changed, but a task of service $1 reads an older copy",
		"Run 'swarmbox compose up -d' in the project's folder"
		WHEN("A file has changed, but a task still reads an older copy of it.") },
	[PROBLEM_UNSAVED] = { "assignments-unsaved", SEVERITY_WARNING, HITS_TASKS,
		"it cannot update the stored list of its tasks: $2",
		"Repair its disk, or make room there. Until then it needs a manager after a boot"
		WHEN("An autonomous node cannot store its tasks, so it needs a manager after a "
		     "reboot.") },
	[PROBLEM_UNRECALLED] = { "assignments-damaged", SEVERITY_CRITICAL, HITS_TASKS,
		"it cannot read the stored list of its tasks, and waits for a manager: $2",
		"Connect it to a manager, and check its disk"
		WHEN("An autonomous node cannot read its stored tasks, and waits for a "
		     "manager.") },
	[PROBLEM_COMPOSE] = { "compose", SEVERITY_WARNING, HITS_PROJECT,
		"Docker's Compose runs $1 beside the swarm's project $2",
		"Both may write to the same data, or each to its own: run 'docker rm -f $1' there, "
		"which keeps the volumes, and use 'swarmbox compose' for this project. If that is "
		"another application, start it again under another name, with -p"
		WHEN("Docker's own Compose runs containers of one of the swarm's projects.") },
	[PROBLEM_DISPLACED] = { "displaced", SEVERITY_CRITICAL, HITS_SERVICE,
		"Docker's Compose has stopped a task of service $1, and runs containers of its own",
		"Run 'docker compose -p $2 down' at that engine, and then 'swarmbox compose up "
		"-d'. After 'swarmbox docker-socket on', a manager refuses Docker's Compose"
		WHEN("Docker's own Compose has stopped a task.") },
	[PROBLEM_OLD_CONTAINER] = { "old-container", SEVERITY_NOTICE, HITS_NOTHING,
		"its old container $1 has files outside of volumes, which the new container "
		"lacks ($2)",
		"On that host, 'docker diff $1' lists them, and 'docker cp $1:PATH .' fetches "
		"them. The container stays until the project's next 'up'"
		WHEN("A container that was replaced on another host has files outside its "
		     "volumes.") },
	[PROBLEM_OOM] = { "oom", SEVERITY_WARNING, HITS_SERVICE,
		"its kernel has killed a process of service $1 for lack of memory",
		"Raise the service's limit (mem_limit, or --limit-memory), or free memory on the "
		"host. This warning ends when the limit changes, or an hour after the last kill"
		WHEN("The kernel has killed a task's process for lack of memory in the last "
		     "hour (with Podman, only the main process counts).") },
	[PROBLEM_RENAMED] = { "renamed", SEVERITY_WARNING, HITS_TASKS,
		"its host's name has changed from $2 to $1, and the node gets the new name when "
		"the daemon restarts",
		"A constraint node.hostname==$2 then stops its tasks. Give the host its former "
		"name, or change such constraints and restart swarmbox there"
		WHEN("The host's name is no longer the node's name.") },
	[PROBLEM_STOP_HANGS] = { "stop_hangs", SEVERITY_WARNING, HITS_CONTAINER,
		"the container $1 does not stop",
		"Tasks that need its volumes wait. Look there for a disk or mount that hangs, and "
		"try 'docker kill'; if that fails, reboot the host"
		WHEN("A container [does not stop](volumes.md#one-writer) after its grace "
		     "period.") },
	[PROBLEM_HIDDEN_CONTAINER] = { "hidden_container", SEVERITY_WARNING, HITS_CONTAINER,
		"its engine has lost the container $1, which still runs as process $2",
		"Tasks that need its volumes wait. Run 'kill $2' there, and 'kill -9 $2' if the "
		"program ignores that. Or undo the change of the engine's storage"
		WHEN("The engine has [lost a container that still "
		     "runs](volumes.md#a-container-that-the-engine-has-lost).") },

	/* The kernel and the firewall */
	[PROBLEM_IPTABLES] = { "iptables", SEVERITY_WARNING, HITS_TRAFFIC,
		"its firewall cannot be opened for containers",
		"Install iptables, or see 'swarmbox logs' there. Until then there are no "
		"virtual IPs"
		WHEN("swarmbox cannot open the host's firewall for containers.") },
	[PROBLEM_NFTABLES] = { "nftables", SEVERITY_WARNING, HITS_TRAFFIC,
		"its kernel refuses nftables: $1",
		"Run 'modprobe nf_tables' (OpenWrt: install kmod-nft-nat, kmod-nft-fib). Until "
		"then lb relays published ports, and there are no virtual IPs or encrypted "
		"networks"
		WHEN("The kernel refuses nftables rules.") },
	[PROBLEM_VXLAN] = { "vxlan", SEVERITY_WARNING, HITS_NETWORKS,
		"its kernel refuses VXLAN: $1",
		"Run 'modprobe vxlan' (OpenWrt: install kmod-vxlan; Ubuntu: "
		"linux-modules-extra). Until then published ports work, but networks connect "
		"only containers on the same node"
		WHEN("The kernel refuses to create VXLAN interfaces.") },
	[PROBLEM_BRIDGE] = { "bridge", SEVERITY_WARNING, HITS_NETWORKS,
		"its kernel lacks br_netfilter",
		"Run 'modprobe br_netfilter' (OpenWrt: install kmod-br-netfilter; RHEL 10: "
		"kernel-modules-extra). Until then names resolve to tasks, not to virtual IPs, "
		"and tasks are not isolated from each other in the ingress network"
		ONLY_IN_DOCTOR },
	[PROBLEM_FORWARDING] = { "forwarding", SEVERITY_WARNING, HITS_TRAFFIC,
		"it forwards no packets, so containers reach no other network: $2",
		"Run 'sysctl -w $1=1' there"
		WHEN("The host does not forward packets, so containers reach no other network.") },
	[PROBLEM_CLOSED_PORT] = { "closed-port", SEVERITY_WARNING, HITS_PORT,
		"$1",
		"Run '$2' there. If it should stay closed, give the port's services the label "
		"swarmbox.probes=off"
		WHEN("The host's firewall closes a port that the swarm or a service needs.") },
	[PROBLEM_CLOSED_VXLAN] = { "closed-vxlan", SEVERITY_WARNING, HITS_NETWORKS,
		"$1",
		"Run '$2' there"
		WHEN("The host's firewall closes the port of the unencrypted networks.") },
	[PROBLEM_CLOSED_TUNNEL] = { "closed-tunnel", SEVERITY_WARNING, HITS_ENCRYPTED,
		"$1",
		"Run '$2' there"
		WHEN("The host's firewall closes the port of the encrypted networks.") },
	[PROBLEM_CLOSED_VRRP] = { "closed-vrrp", SEVERITY_WARNING, HITS_TRAFFIC,
		"$1",
		"Run '$2' there"
		WHEN("The host's firewall drops the VRRP packets of a floating address.") },
	[PROBLEM_PORT_ADDRESS] = { "port_address", SEVERITY_WARNING, HITS_ADDRESS,
		"no running node has the address $1, so $2 is open nowhere",
		"Start the VPN or the node with that address, or correct it. If a router or the "
		"cloud translates it, use the host's own address"
		WHEN("No running node has the address of a published port or a route.") },
	[PROBLEM_SUBNET] = { "subnet", SEVERITY_WARNING, HITS_NETWORK,
		"the subnet of network $1 overlaps its route to $2",
		"Create the network again, with another --subnet. Until then, either its tasks "
		"or the hosts at these addresses cannot be reached from this node"
		WHEN("A network's subnet overlaps one of the host's routes.") },
	[PROBLEM_DIVERTED] = { "diverted", SEVERITY_WARNING, HITS_TRAFFIC,
		"its routes send the packets for the tasks in $1 elsewhere, from its address $2",
		"A VPN that takes all traffic does that, as with an exit node. Let the VPN spare "
		"local networks (tailscale set --exit-node-allow-lan-access), or run 'ip rule add "
		"to $1 lookup main priority 100' there"
		WHEN("The host's routes send the tasks' packets elsewhere, usually into a VPN.") },
	[PROBLEM_NETWORK_MTU] = { "network_mtu", SEVERITY_WARNING, HITS_NETWORK,
		"the MTU of network $1 is too large for the path to other nodes ($2), so large "
		"packets get lost",
		"A node creates a network again when no container uses it. Run 'swarmbox node "
		"update --availability drain' for one such node at a time, and make it active when "
		"its tasks have stopped. A network with an MTU option needs a smaller one"
		WHEN("A network's [MTU](networks.md#the-mtu) is too large for the node's "
		     "interface.") },
	[PROBLEM_LEFTOVER_NETWORK] = { "leftover_network", SEVERITY_NOTICE, HITS_NOTHING,
		"its engine cannot remove the bridge of network $1: $2",
		"Remove or disconnect the containers that 'docker network inspect $1' lists at "
		"that engine's own socket. If it lists none, restart the engine. The node then "
		"removes the bridge"
		WHEN("The engine cannot remove a network that the node no longer needs.") },
	[PROBLEM_FAMILY] = { "family", SEVERITY_WARNING, HITS_NETWORKS,
		"it has only IPv6, and $1 only IPv4, so their tasks cannot reach each other",
		"Give one of them an address of the other family, on the interface of its swarm "
		"address"
		WHEN("This node has only IPv6 and another only IPv4, so their tasks cannot "
		     "reach each other.") },
	[PROBLEM_IPV6_RULES] = { "ipv6-rules", SEVERITY_WARNING, HITS_NETWORKS,
		"$1 refuses the rules for IPv6, so its networks are not isolated or translated in "
		"that family",
		"Install ip6tables and the kernel's modules for IPv6 in nftables (OpenWrt: "
		"kmod-nft-nat, kmod-nft-fib). swarmbox tries again within an hour, or when it "
		"restarts"
		WHEN("The firewall refuses the rules for IPv6.") },
	[PROBLEM_IPV6_PORT] = { "ipv6-port", SEVERITY_WARNING, HITS_PORT,
		"it cannot open port $1 for IPv6 clients: $2",
		"Stop the program that has the port ('ss -6lnp' names it), or choose another "
		"port"
		WHEN("A published port cannot be opened for IPv6 clients.") },
	[PROBLEM_ADDRESS] = { "address", SEVERITY_WARNING, HITS_TRAFFIC,
		"it lacks its address ($1), and waits for it",
		"Start the VPN, or give the host that address again. For another address, run "
		"'swarmbox join --advertise-addr' there, or leave first for another data path; "
		"the only manager needs 'swarmbox init "
		"--force-new-cluster --advertise-addr ADDRESS'"
		WHEN("The host no longer has the node's address.") },

	/* Names and the tunnel */
	[PROBLEM_DNS_PORT] = { "dns-port", SEVERITY_CRITICAL, HITS_NETWORKS,
		"its containers cannot resolve names, as dns cannot listen at $1 ($2)",
		"If the port is in use, 'ss -lnptu' shows the program: limit it to its own "
		"addresses. dns needs CAP_NET_BIND_SERVICE, and without nftables or VXLAN it needs "
		"port 53 itself"
		WHEN("`dns` cannot listen, so containers cannot resolve names.") },
	[PROBLEM_DNS_SERVERS] = { "dns-servers", SEVERITY_WARNING, HITS_NETWORKS,
		"its containers cannot resolve outside names: the DNS servers in $1 do not answer",
		"Correct these servers, or let the node reach their port 53"
		WHEN("The host's DNS servers do not answer, so containers cannot resolve "
		     "outside names.") },
	[PROBLEM_TUN] = { "tun", SEVERITY_WARNING, HITS_ENCRYPTED,
		"its kernel has neither WireGuard nor /dev/net/tun",
		"Run 'modprobe wireguard' or 'modprobe tun' (OpenWrt: install kmod-wireguard). A "
		"swarm of several nodes needs one of them to encrypt"
		WHEN("The kernel has neither WireGuard nor `/dev/net/tun`, so the node cannot "
		     "encrypt.") },
	[PROBLEM_TUNNEL_RIGHTS] = { "tunnel-rights", SEVERITY_CRITICAL, HITS_ENCRYPTED,
		"it lacks a privilege for encrypted networks ($2)",
		"Give swarmbox CAP_NET_ADMIN, and access to /dev/net/tun unless the kernel has "
		"WireGuard. In a container: --cap-add NET_ADMIN --device /dev/net/tun"
		WHEN("swarmbox lacks a capability or a device that encrypted networks need.") },
	[PROBLEM_TUNNEL] = { "tunnel", SEVERITY_CRITICAL, HITS_ENCRYPTED,
		"its encrypted networks reach no other node ($2)",
		"They need nftables, and no other program may have UDP port 2377 or the interface "
		"swarmbox0"
		WHEN("The tunnel for encrypted networks cannot start.") },
	[PROBLEM_HANDSHAKE] = { "handshake", SEVERITY_WARNING, HITS_ENCRYPTED,
		"its tunnel for encrypted networks gets no packets from $1",
		OPEN_THE_TUNNEL
		WHEN("The tunnel receives no packets from another node.") },

	/* Images and transfers */
	[PROBLEM_IMAGE] = { "image", SEVERITY_WARNING, HITS_IMAGE_WAITERS,
		"it cannot get the image $1: $2",
		"Check the name, the registry and the login (--with-registry-auth); a registry's "
		"limit is often higher with a login. Or build the image on a manager, and run "
		"'swarmbox image push'"
		WHEN("The node cannot pull or fetch an image.") },
	[PROBLEM_PULL] = { "pull", SEVERITY_NOTICE, HITS_IMAGE_TASKS,
		"it uses its earlier version of $1, as the pull fails: $2",
		"It tries again. When the registry answers, 'swarmbox service update --force' "
		"starts the new version. Without a registry, use 'swarmbox image push'"
		WHEN("A pull has failed, so the node uses the version of the image that it "
		     "already has.") },
	[PROBLEM_SECOND_COPY] = { "spare", SEVERITY_WARNING, HITS_IMAGE,
		"it cannot get the second copy of the pushed image $1: $2",
		"Open TCP port 2377 between the hosts, or make room on their disks. Until then "
		"only one node has that version"
		WHEN("The node cannot fetch the second copy of a pushed image.") },

	/* lb and certificates */
	[PROBLEM_CERTIFICATE_UNUSABLE] = { "certificate_unusable", SEVERITY_WARNING,
		HITS_CERTIFICATE,
		"the certificate $1 cannot be loaded: $2",
		"Give it the chain and its key in PEM, with 'swarmbox secret rotate'. Until then "
		"lb serves the last working certificate, if it had one"
		WHEN("A route's certificate cannot be loaded.") },
	[PROBLEM_CERTIFICATE_ENDING] = { "certificate_expiring", SEVERITY_WARNING, HITS_CERTIFICATE,
		"the certificate $1 expires at $2",
		"Replace it with 'swarmbox secret rotate'. For an automatic certificate, see why "
		"its renewal fails"
		WHEN("A route's certificate expires soon.") },
	[PROBLEM_CERTIFICATE_ENDED] = { "certificate_expired", SEVERITY_CRITICAL, HITS_CERTIFICATE,
		"the certificate $1 expired at $2",
		"Clients refuse it. Replace it with 'swarmbox secret rotate'. For an automatic "
		"certificate, see why its renewal fails"
		WHEN("A route's certificate has expired.") },
	[PROBLEM_CERTIFICATE_EARLY] = { "certificate_early", SEVERITY_WARNING, HITS_CERTIFICATE,
		"the certificate $1 is not valid before $2",
		"Check the clock there. If it is right, clients refuse it until then"
		WHEN("A route's certificate is not valid yet.") },
	[PROBLEM_CERTIFICATE_HOST] = { "certificate_host", SEVERITY_WARNING, HITS_LACKING_HOST,
		"the certificate $1 lacks the name $2, which its route has",
		"Clients refuse it for that name. Give the route a certificate that has the name "
		"among its alternative names, or acme"
		WHEN("A route's certificate does not cover the route's host name.") },
	[PROBLEM_RENEWAL] = { "renewal", SEVERITY_WARNING, HITS_HOST,
		"it gets no automatic certificate for $1: $2",
		"A rate limit ends by itself. With acme-dns, check any CNAME that the reason "
		"names, and the token in that secret. Otherwise the name must lead to this swarm, "
		"and its port 80 must be open to the internet. "
		"To try again at once, remove the secret whose name begins with acme_order-"
		WHEN("An automatic certificate cannot be issued or renewed.") },
	[PROBLEM_PROTECTION] = { "protection", SEVERITY_WARNING, HITS_ROUTE,
		"its route $1 refuses clients: $2",
		"Correct the route's labels, or the secret with 'swarmbox secret rotate'. "
		"lb serves no request without the route's protection"
		WHEN("A route refuses all clients, because its access rule does not work.") },

	/* What a node's probes find */
	[PROBLEM_TCP] = { "tcp", SEVERITY_WARNING, HITS_NOTHING,
		"it cannot connect to the manager at $1",
		"Open TCP port 2377 there and between the hosts (with ufw: ufw allow 2377/tcp)"
		ONLY_IN_DOCTOR },
	[PROBLEM_UDP] = { "udp", SEVERITY_WARNING, HITS_NETWORKS,
		"it receives no packets of the swarm's networks from $1",
		"Open UDP port 4789, or init's --data-path-port, between the hosts, in both "
		"directions: ufw allow 4789/udp. On VMware, run 'ethtool -K DEVICE "
		"tx-checksum-ip-generic off' on each host"
		WHEN("The node receives no packets of the unencrypted networks (UDP port 4789) "
		     "from another node.") },
	[PROBLEM_MTU] = { "mtu", SEVERITY_WARNING, HITS_NETWORKS,
		"it receives small packets from $1, but no full ones",
		"Give both hosts' interfaces the MTU of the path, and create the networks again"
		ONLY_IN_DOCTOR },
	[PROBLEM_CONTAINERS] = { "containers", SEVERITY_WARNING, HITS_NETWORKS,
		"its containers cannot reach those on $1",
		MAY_BE_FILTERED
		ONLY_IN_DOCTOR },
	[PROBLEM_ENCRYPTED] = { "encrypted", SEVERITY_WARNING, HITS_ENCRYPTED,
		"its containers in encrypted networks cannot reach those on $1",
		OPEN_THE_TUNNEL
		WHEN("The node cannot reach another node through the tunnel (UDP port 2377).") },
	[PROBLEM_NAMES] = { "names", SEVERITY_WARNING, HITS_NETWORK,
		"its containers get no answer from dns in the network $1",
		DNS_MAY_BE_FILTERED
		ONLY_IN_DOCTOR },
	[PROBLEM_PORT_UNREACHED] = { "port_unreached", SEVERITY_WARNING, HITS_PORT,
		"at $1 it cannot reach $2",
		"A firewall may drop the packets there, on the way, or on a task's node: see 'nft "
		"list ruleset', 'iptables -vnL'. If that is intended, give the service the label "
		"swarmbox.probes=off"
		WHEN("The node cannot reach a published TCP port on another node, or a task "
		     "behind that port.") },
	[PROBLEM_ROUTE_UNREACHED] = { "route_unreached", SEVERITY_WARNING, HITS_PORT,
		"at $1 it cannot reach lb's port $2",
		"Open that port there and on the way (with ufw: ufw allow $2/tcp). If it should "
		"stay closed, give the routes' services the label swarmbox.probes=off"
		WHEN("The node cannot reach a TCP port of `lb` on another node.") },
	[PROBLEM_NETWORK_UNREACHED] = { "network_unreached", SEVERITY_WARNING, HITS_PEER_NETWORK,
		"it cannot reach the tasks on $1 in the network $2",
		MAY_BE_FILTERED
		WHEN("The node cannot reach the tasks on another node in a network that both "
		     "have.") },
	[PROBLEM_FULL_UNREACHED] = { "full_unreached", SEVERITY_WARNING, HITS_NETWORKS,
		"its small packets reach $1, but no full ones",
		"Give both hosts' interfaces the MTU of the path, and create the networks again. "
		"After the first IPv6 node has joined or the last has left, it is enough to drain "
		"each older node once"
		WHEN("Small packets reach another node, but full-sized packets do not.") },
	[PROBLEM_DNS_UNREACHED] = { "dns_unreached", SEVERITY_WARNING, HITS_PEER,
		"dns on $1 does not answer tasks in the network $2",
		DNS_MAY_BE_FILTERED
		WHEN("`dns` on a node does not answer the tasks in a network.") },
	[PROBLEM_NOT_LISTENING] = { "not_listening", SEVERITY_NOTICE, HITS_SERVICE,
		"the tasks of service $1 refuse connections to their port $2",
		"Publish or route the port on which the program listens, and make it listen on "
		"0.0.0.0"
		WHEN("All tasks of a service refuse connections. This becomes a warning after "
		     "`swarmbox.alert-after`.") },
	[PROBLEM_HANGS] = { "hangs", SEVERITY_WARNING, HITS_PROCESS,
		"its process $1 hangs",
		"swarmbox replaces it within seconds. If that recurs, see whether the host lacks "
		"memory"
		WHEN("`lb`, `dns` or the tunnel hangs. The daemon replaces that process after "
		     "20 seconds.") },
	[PROBLEM_NETMAP] = { "netmap", SEVERITY_WARNING, HITS_TRAFFIC,
		"its lb and dns do not learn of changes: $2",
		"Make room in that folder, or make it writable"
		WHEN("The node cannot write the routing table for its `lb` and `dns`.") },
	[PROBLEM_LISTEN] = { "listen", SEVERITY_WARNING, HITS_PORT,
		"it does not serve port $1: $2",
		"If another program has that port ('ss -lntup' names it), stop it, or give the "
		"service another port"
		WHEN("`lb` cannot listen on a port, usually because another program uses it.") },
	[PROBLEM_FAILED] = { "failed", SEVERITY_NOTICE, HITS_NOTHING,
		"it was not checked: $1",
		"Try again"
		ONLY_IN_DOCTOR },
	[PROBLEM_DOWN] = { "down", SEVERITY_WARNING, HITS_NOTHING,
		"it is $1, and was not checked",
		"If swarmbox does not run there, start it: swarmbox manager. Otherwise TCP port "
		"2377 of the managers may be closed to it, or " MAY_DROP_LARGE
		ONLY_IN_DOCTOR },
	[PROBLEM_UNANSWERED] = { "unanswered", SEVERITY_WARNING, HITS_NOTHING,
		"it is ready, but has not answered the check in time",
		"Try again. If that recurs, the host may be overloaded, or " MAY_DROP_LARGE
		ONLY_IN_DOCTOR },
};
/* clang-format on */
