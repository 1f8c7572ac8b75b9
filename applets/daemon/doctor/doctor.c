/* Implements doctor.h. All checks run at the same time: sockets that should become ready. */
#include "applets/daemon/doctor/doctor.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/lib/cli/terminal.h"
#include "applets/daemon/host/tunnel_needs.h"
#include "applets/worker/network/data_plane.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/file.h"
#include "applets/lib/io/helper.h"
#include "applets/lib/io/netlink.h"
#include "io/output.h"
#include "io/sock.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/nft.h"

#define DEVICE "swarmbox-check"
#define CHECK_TABLE ((struct nft_table){ DEVICE, IP_V4 })

static const char *const check_devices[] = { DEVICE, DEVICE "6", DEVICE "t" };

/* The two ways between nodes. A packet names its way. */
enum way { WAY_PLAIN, WAY_TUNNEL, WAYS };
static const char *const way_names[WAYS] = { PATH_PLAIN, PATH_TUNNEL };

enum {
	TRIES_MAX = 500,
	EVERY_MS = 250,		/* between two packets to each node */
	VXLAN_ID = 0xffffff,	/* no network has it (netmap_vxlan_id) */
	ETHERTYPE = 0x88b5,	/* for experiments (IEEE 802) */
	HEADERS = 8 + 14,	/* VXLAN, Ethernet */
	SMALL_BYTES = 50, LARGE_BYTES = ETHERNET_MTU - VXLAN_BYTES,
	UNUSED_PORT = 1,	/* a container's kernel refuses it */
	PACKETS_MAX = 1000,
	AT_WAY = 4,		/* in a packet's content, after the sender's address */
};

struct peer {
	const char *id;
	uint32_t address;	/* as in the netmap */
	struct ip path;
	int heard_small[WAYS], heard_large[WAYS];
};

/* A connection that is tried: its socket should become ready. */
struct try {
	const char *check, *where;	/* for the output */
	int fd;				/* -1: the result is known */
	int error;			/* the result: an errno, or 0 */
	short events;			/* poll's, which mean that the socket is ready */
	const struct peer *peer;	/* the node of the other container, or NULL */
	int is_manager;
	int is_encrypted;		/* through the tunnel, not by VXLAN */
};

struct doctor {
	struct arena arena;
	struct data_plane plane;	/* holds the netmap */
	struct peer *peers;		/* the other nodes */
	uint32_t peer_count;
	bool checks[WAYS];		/* all nodes send packets that way */
	const char *tasks;		/* "TASK-ID PID ..." */
	struct map homes;		/* network id -> pid of a container on this node */
	struct map tried;		/* a try is for it: ids of networks, "CHECK NODE-ID" */
	struct try tries[TRIES_MAX];
	uint32_t try_count;
};

/* ---- the kernel ------------------------------------------------------------------ */

/* Lets the kernel create a rule such as the worker's; the same transaction removes it again. */
static void check_nftables(struct buf *found)
{
	static const struct nft_hook hook = { "nat", NF_INET_PRE_ROUTING, 0 };
	struct errmsg msg = { { 0 } };
	struct nft_rule rule;
	struct buf out;

	buf_init(&out, 65536);
	nft_begin(&out);
	nft_add_table(&out, CHECK_TABLE);
	nft_add_chain(&out, CHECK_TABLE, "check", &hook);
	nft_rule_begin(&rule, &out, CHECK_TABLE, "check");
	nft_destination_type(&rule, NFT_REG_1);
	nft_count(&rule, 2, NFT_REG_1);
	nft_dnat(&rule, 0);
	nft_rule_end(&rule);
	nft_remove_table(&out, CHECK_TABLE);
	nft_end(&out);
	if (netlink_send_buf(NETLINK_RULES, &out, &msg) < 0)
		buf_printf(found, "nftables %s\n", msg.text);
}

static void drop_device(void)
{
	struct buf out;

	buf_init(&out, 4096);
	for (size_t i = 0; i < sizeof(check_devices) / sizeof(*check_devices); i++)
		link_remove(&out, (int)if_nametoindex(check_devices[i]));
	(void)netlink_send_buf(NETLINK_LINKS, &out, NULL);
}

/* The VXLAN devices that receive the other nodes' packets. */
struct receivers {
	uint16_t port;		/* of the first one */
	bool has_ipv6;		/* a second one has that port in IPv6 */
	bool has_tunnel;	/* a further one has the port in the tunnel */
};

/* Creates the devices. Returns a socket that reads them, or -1. */
static int open_device(struct receivers r, struct buf *found)
{
	struct vxlan device = { .name = DEVICE, .id = VXLAN_ID, .port = r.port,
				.local = IP_ANY_V4, .mtu = LARGE_BYTES };
	struct vxlan ipv6 = device, tunnel = device;
	struct errmsg msg = { { 0 } };
	struct buf out;

	ipv6.name = check_devices[1];
	ipv6.local = IP_ANY_V6;
	tunnel.name = check_devices[2];
	tunnel.port = TUNNEL_VXLAN_PORT;
	drop_device();
	buf_init(&out, 4096);
	link_add_vxlan(&out, &device);
	if (r.has_ipv6)
		link_add_vxlan(&out, &ipv6);
	if (r.has_tunnel)
		link_add_vxlan(&out, &tunnel);
	if (netlink_send_buf(NETLINK_LINKS, &out, &msg) == 0 && if_nametoindex(DEVICE))
		return socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK, htons(ETHERTYPE));
	buf_printf(found, "vxlan %s\n", msg.text);
	return -1;
}

/* Returns the socket of open_device. */
static int examine_kernel(struct receivers r, struct buf *found)
{
	if (!time_is_set(clock_wall_ns()))
		buf_add_str(found, "clock\n");
	check_nftables(found);
	if (access("/proc/sys/net/bridge", F_OK) < 0)
		buf_add_str(found, "bridge\n");
	return open_device(r, found);
}

void doctor_check_kernel(struct buf *found)
{
	int device = examine_kernel((struct receivers){ .port = UNUSED_PORT }, found);

	if (device >= 0)
		close(device);
	drop_device();
}

/* ---- packets between the nodes --------------------------------------------------- */

static size_t large_bytes_of(const struct doctor *d, const struct peer *p, enum way way)
{
	/* After a switch, the tunnel must carry the packets of plain VXLAN's MTU. */
	if (way == WAY_TUNNEL && (!d->checks[WAY_PLAIN] || d->plane.nodes.encrypts))
		return data_plane_mtu(&d->plane, ETHERNET_MTU, 1, 0);
	return ip_family(p->path) == IP_V4 ? LARGE_BYTES : LARGE_BYTES - IPV6_MORE_BYTES;
}

/* Sends each node a small and a full packet, as the kernel would: VXLAN (RFC 7348, section 5), with
 * our address and the way as content. */
static void send_packets(const struct doctor *d, const int fds[IP_FAMILIES], enum way way)
{
	uint8_t packet[HEADERS + LARGE_BYTES] = { 0x08, 0, 0, 0, 0xff, 0xff, 0xff };
	const uint16_t port = way == WAY_TUNNEL ? TUNNEL_VXLAN_PORT : data_plane_port(&d->plane);
	uint32_t own = htonl(d->plane.own);

	memset(packet + 8, 0xff, 6);	/* to all */
	packet[8 + 6] = 2;		/* from a local address */
	packet[8 + 12] = ETHERTYPE >> 8;
	packet[8 + 13] = ETHERTYPE & 255;
	memcpy(packet + HEADERS, &own, sizeof(own));
	packet[HEADERS + AT_WAY] = (uint8_t)way;
	for (uint32_t i = 0; i < d->peer_count && d->checks[way]; i++) {
		const struct peer *p = &d->peers[i];
		const struct ip address =
			way == WAY_TUNNEL ? ip_of_v4(netmap_tunnel_address(p->id)) : p->path;
		const union sock_address to = sock_address_of(address, port);
		const int fd = fds[ip_family(address)];

		if (!ip_is_set(p->path))
			continue;
		(void)sendto(fd, packet, HEADERS + SMALL_BYTES, 0, &to.any, sock_address_size(&to));
		(void)sendto(fd, packet, HEADERS + large_bytes_of(d, p, way), 0, &to.any,
			     sock_address_size(&to));
	}
}

/* Reads at most PACKETS_MAX: the network may send packets faster than this process reads them. */
static void receive_packets(const struct doctor *d, int fd)
{
	uint8_t packet[LARGE_BYTES];
	uint32_t from;
	ssize_t n;

	for (int k = 0; k < PACKETS_MAX; k++) {
		n = recv(fd, packet, sizeof(packet), 0);
		if (n < SMALL_BYTES)
			return;
		const enum way way = packet[AT_WAY] == WAY_TUNNEL ? WAY_TUNNEL : WAY_PLAIN;

		memcpy(&from, packet, sizeof(from));
		for (uint32_t i = 0; i < d->peer_count; i++) {
			struct peer *p = &d->peers[i];

			if (p->address != ntohl(from))
				continue;
			p->heard_small[way] = 1;
			p->heard_large[way] |= (size_t)n == large_bytes_of(d, p, way);
		}
	}
}

static struct peer *find_peer(const struct doctor *d, const struct netmap_node *node)
{
	for (uint32_t i = 0; node && i < d->peer_count; i++) {
		if (strcmp(d->peers[i].id, node->id) == 0)
			return &d->peers[i];
	}
	return NULL;
}

static void find_peers(struct doctor *d)
{
	const struct netmap *map = &d->plane.nodes;

	d->peers = arena_array(&d->arena, map->node_count, sizeof(*d->peers));
	for (uint32_t i = 0; i < map->node_count; i++) {
		if (map->nodes[i].address && map->nodes[i].address != d->plane.own)
			d->peers[d->peer_count++] = (struct peer){
				.id = map->nodes[i].id, .address = map->nodes[i].address,
				.path = netmap_path(&d->plane.self, &map->nodes[i]) };
	}
}

/* Chooses the ways that the swarm's setting needs between all nodes, and returns their devices. In
 * a swarm that does not encrypt, only the containers of encrypted networks need the tunnel. */
static struct receivers choose_ways(struct doctor *d)
{
	const struct netmap *map = &d->plane.nodes;

	d->checks[WAY_PLAIN] = !map->encrypts || map->checks_both_paths;
	d->checks[WAY_TUNNEL] = map->encrypts || map->checks_both_paths;
	if (!d->checks[WAY_PLAIN])
		return (struct receivers){ .port = TUNNEL_VXLAN_PORT };
	return (struct receivers){ .port = data_plane_port(&d->plane),
				   .has_ipv6 = d->plane.has_ipv6_peers,
				   .has_tunnel = d->checks[WAY_TUNNEL] };
}

/* ---- connections ----------------------------------------------------------------- */

/* Without a socket, errno must say why. */
static void add_try(struct doctor *d, struct try *t)
{
	if (t->fd < 0)
		t->error = errno;
	if (d->try_count < TRIES_MAX)
		d->tries[d->try_count++] = *t;
	else
		close(t->fd);
}

static void try_managers(struct doctor *d, char **addresses)
{
	for (; *addresses; addresses++) {
		struct ip address;
		uint16_t port = 0;

		if (ip_parse_port(slice_of(*addresses), &address, &port) == 0)
			add_try(d, &(struct try){
				.check = "tcp", .where = *addresses, .is_manager = 1,
				.fd = sock_connect_tcp(address, port, NULL), .events = POLLOUT,
			});
	}
}

/* Asks dns for the name "invalid": the answer does not depend on other servers. From outside a
 * container, only connects: the engine masquerades the node's own packets, and dns answers no
 * address outside the network. */
static void try_dns(struct doctor *d, const struct netmap_network *network, int is_inside)
{
	struct try t = { .check = "names", .where = network->name };

	t.events = is_inside ? POLLIN : POLLOUT;
	t.fd = is_inside ? sock_connect_udp(ip_of_v4(network->gateway), 53, NULL) :
			   sock_connect_tcp(ip_of_v4(network->gateway), NETMAP_DNS_PORT, NULL);
	if (is_inside && t.fd >= 0 &&
	    send(t.fd, CHECK_QUESTION, sizeof(CHECK_QUESTION) - 1, MSG_NOSIGNAL) < 0)
		t.error = errno;
	add_try(d, &t);
}

/* Returns the pid of a task of this node; 0: it does not run here. */
static uint64_t find_task_pid(const struct doctor *d, const char *id)
{
	struct slice rest = slice_of(d->tasks);
	uint64_t pid = 0;

	while (rest.len) {
		int found = slice_is(slice_cut(&rest, ' '), id);

		if (slice_to_u64(slice_cut(&rest, ' '), INT32_MAX, &pid) == 0 && found)
			return pid;
	}
	return 0;
}

/* Moves this process into the network namespace of another one. */
static int enter_network_of(uint64_t pid)
{
	char path[48];
	int fd, err;

	snprintf(path, sizeof(path), "/proc/%llu/ns/net", (unsigned long long)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	err = setns(fd, CLONE_NEWNET);
	close(fd);
	return err;
}

/* Tries a container of another node, if it is the first of that node: once by VXLAN, and once
 * through the tunnel. */
static void try_container(struct doctor *d, const struct netmap_network *network,
			  const struct netmap_task *task)
{
	const char *check = network->encrypted ? "encrypted" : "containers";
	const struct peer *peer = find_peer(d, task->node);
	struct slice key;

	if (!peer || task->closed)
		return;
	key = slice_of(arena_printf(&d->arena, "%s %s", check, peer->id));
	if (map_find(&d->tried, key))
		return;
	map_set(&d->tried, key, d);
	add_try(d, &(struct try){
		.check = check, .where = peer->id, .peer = peer, .events = POLLOUT,
		.is_encrypted = network->encrypted,
		.fd = sock_connect_tcp(ip_of_v4(task->address), UNUSED_PORT, NULL),
	});
}

/* Tries a network from a container of this node: dns, and one container on each other node. A
 * socket stays in the container's network when this process leaves it. Without the right to
 * enter the container, as under our systemd unit, tries from the node's address in the network. */
static void try_network(struct doctor *d, const struct netmap_network *to, uint64_t pid)
{
	/* Tasks do not reach each other in ingress, but the node does. */
	int is_inside = enter_network_of(to->ingress ? (uint64_t)getppid() : pid) >= 0;

	if (!is_inside && errno != EACCES && errno != EPERM)
		return;
	if (!to->ingress && !map_find(&d->tried, slice_of(to->id)))
		try_dns(d, to, is_inside);
	map_set(&d->tried, slice_of(to->id), d);
	for (uint32_t i = 0; i < to->service_count; i++) {
		for (uint32_t k = 0; k < to->services[i].task_count; k++)
			try_container(d, to, &to->services[i].tasks[k]);
	}
}

/* Notes a container of this node in the network, if there is one. */
static void find_home(struct doctor *d, const struct netmap_network *network)
{
	for (uint32_t i = 0; i < network->service_count; i++) {
		for (uint32_t k = 0; k < network->services[i].task_count; k++) {
			uint64_t pid = find_task_pid(d, network->services[i].tasks[k].id);

			if (pid)
				map_set(&d->homes, slice_of(network->id), (void *)(uintptr_t)pid);
		}
	}
}

/* Parses the services' records. Returns their number. */
static uint32_t parse_records(struct doctor *d, struct netmap **all)
{
	uint32_t count = 0, records = (uint32_t)d->plane.records.count;
	struct netmap *maps = arena_array(&d->arena, records, sizeof(*maps));
	struct slice rest;
	struct buf text;

	buf_init(&text, HELPER_NETMAP_MAX);
	data_plane_records(&d->plane, &text);
	rest = buf_slice(&text);
	while (rest.len && count < records)
		(void)netmap_parse(&d->arena, slice_cut(&rest, '\n'), &maps[count++], NULL);
	buf_done(&text);
	*all = maps;
	return count;
}

static void try_containers(struct doctor *d)
{
	struct netmap *maps;
	uint32_t count = parse_records(d, &maps);

	for (uint32_t i = 0; i < count; i++)
		for (uint32_t k = 0; k < maps[i].network_count; k++)
			find_home(d, &maps[i].networks[k]);
	for (uint32_t i = 0; i < count; i++) {
		for (uint32_t k = 0; k < maps[i].network_count; k++) {
			const struct netmap_network *to = &maps[i].networks[k];
			uintptr_t pid = (uintptr_t)map_get(&d->homes, slice_of(to->id));

			if (pid)
				try_network(d, to, pid);
		}
	}
	(void)enter_network_of((uint64_t)getppid());	/* back to the host's, like the daemon */
}

/* ---- the check ------------------------------------------------------------------- */

/* Notes whether the socket has got its answer. */
static void end_try(struct try *t)
{
	socklen_t size = sizeof(t->error);

	(void)getsockopt(t->fd, SOL_SOCKET, SO_ERROR, &t->error, &size);
	/* The connection was refused, so it has reached the container. */
	if (t->peer && t->error == ECONNREFUSED)
		t->error = 0;
	close(t->fd);
	t->fd = -1;
}

/* Waits for all answers, and sends packets to the other nodes until the end: they may begin later.
 * device: receives theirs, or -1. */
static void run_tries(struct doctor *d, int device)
{
	uint64_t now_ms = clock_now_ms(), end_ms = now_ms + DOCTOR_MS, next_ms = now_ms;
	struct pollfd waits[TRIES_MAX + 1];
	const int out[] = { sock_open(IP_V4, SOCK_DGRAM), sock_open(IP_V6, SOCK_DGRAM) };

	for (; now_ms < end_ms; now_ms = clock_now_ms()) {
		if (now_ms >= next_ms) {
			send_packets(d, out, WAY_PLAIN);
			send_packets(d, out, WAY_TUNNEL);
			next_ms = now_ms + EVERY_MS;
		}
		for (uint32_t i = 0; i < d->try_count; i++)
			waits[i] = (struct pollfd){ d->tries[i].fd, d->tries[i].events, 0 };
		waits[d->try_count] = (struct pollfd){ device, POLLIN, 0 };
		if (poll(waits, d->try_count + 1, (int)(next_ms - now_ms)) <= 0)
			continue;
		for (uint32_t i = 0; i < d->try_count; i++) {
			if (waits[i].revents)
				end_try(&d->tries[i]);
		}
		receive_packets(d, device);
	}
	close(out[IP_V4]);
	close(out[IP_V6]);
}

/* A host without the tunnel's device hears no node: the cause is there, not in a firewall. */
static void report_silent_tunnel(const char *check, const struct peer *p)
{
	if (tunnel_needs_check_device() == TUNNEL_LACKS_NOTHING)
		output_printf(OUTPUT_OUT, "%s %s\t" PATH_TUNNEL "\n", check, p->id);
	else
		output_printf(OUTPUT_OUT, "tun\n");
}

static void report_packets(const struct doctor *d, const struct peer *p)
{
	if (!ip_is_set(p->path)) {
		if (ip_is_set(d->plane.self.ipv6))
			output_printf(OUTPUT_OUT, "family %s\n", p->id);
		return;
	}
	for (enum way way = WAY_PLAIN; way < WAYS; way++) {
		if (!d->checks[way] || p->heard_large[way])
			continue;
		if (p->heard_small[way])
			output_printf(OUTPUT_OUT, "mtu %s\t%s\n", p->id, way_names[way]);
		else if (way == WAY_PLAIN)
			output_printf(OUTPUT_OUT, "udp %s\t" PATH_PLAIN "\n", p->id);
		else
			report_silent_tunnel("handshake", p);
	}
}

/* Reports a failed connection to a container, unless the missing packets are its cause. */
static void report_container(const struct try *t)
{
	const struct peer *p = t->peer;

	if (t->is_encrypted ? p->heard_small[WAY_TUNNEL] : p->heard_large[WAY_PLAIN])
		output_printf(OUTPUT_OUT, "containers %s\n", p->id);
	else if (t->is_encrypted && ip_is_set(p->path))
		report_silent_tunnel("encrypted", p);
}

static void report_problems(const struct doctor *d, int device)
{
	for (enum way way = WAY_PLAIN; way < WAYS && device >= 0; way++) {
		if (d->checks[way])
			output_printf(OUTPUT_OUT, "checked %s\n", way_names[way]);
	}
	for (uint32_t i = 0; i < d->peer_count && device >= 0; i++)
		report_packets(d, &d->peers[i]);
	for (uint32_t i = 0; i < d->try_count; i++) {
		const struct try *t = &d->tries[i];

		if (t->fd < 0 && !t->error)
			continue;
		if (t->peer)
			report_container(t);
		else if (t->is_manager)
			output_printf(OUTPUT_OUT, "%s %s: %s\n", t->check, t->where,
				      t->fd >= 0 ? "no answer" : strerror(t->error));
		else
			output_printf(OUTPUT_OUT, "%s %s\n", t->check, t->where);
	}
}

static void read_netmap(struct doctor *d, const char *path)
{
	struct slice rest;
	struct buf text;

	buf_init(&text, HELPER_NETMAP_MAX);
	(void)file_read(path, HELPER_NETMAP_MAX, &text, NULL);	/* if it fails, there are no other
								 * nodes */
	rest = buf_slice(&text);
	while (rest.len)
		data_plane_record(&d->plane, slice_cut(&rest, '\n'));
	buf_done(&text);
}

int doctor_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "doctor", .commands = doctor_commands };
	static struct doctor d;
	struct buf found;
	int device;

	if (argc < 4 || strcmp(argv[1], DOCTOR_OF_DAEMON) != 0)
		return cli_main(&applet, argc, argv);
	buf_init(&found, DOCTOR_OUTPUT_MAX);
	arena_init(&d.arena);
	data_plane_init(&d.plane);
	map_init(&d.homes);
	map_init(&d.tried);
	read_netmap(&d, argv[2]);
	d.tasks = argv[3];
	find_peers(&d);
	device = examine_kernel(choose_ways(&d), &found);
	output_printf(OUTPUT_OUT, "%s", buf_str(&found));
	buf_done(&found);
	try_managers(&d, argv + 4);
	try_containers(&d);
	run_tries(&d, device);
	drop_device();
	report_problems(&d, device);
	return fflush(stdout) != 0;	/* the end of the process frees everything */
}
