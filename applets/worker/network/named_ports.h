/* named_ports.h - reaches a server that listens only at the address of its own host name. Pure.
 *
 * Clients of published ports and routes arrive at one address of a task: that of forwarding.h, or
 * else the one in the ingress network. The names of a task that restarts in place may resolve to
 * another of its addresses. If its server listens only there, the task's node exchanges the two
 * addresses in each packet: after conntrack on the way in, and before it on the way out. The
 * packets keep their route, so other nodes need to know nothing. Other servers' packets stay as
 * they are.
 *
 * The node finds such a listener before a healthy replica gets clients, or when listeners.c next
 * queries the kernel, and then sets `rp_filter` to 2 on the bridge where clients arrive. This needs
 * nftables and a listener for IPv4. It does not work with `--routable`, or for a port that is also
 * published with `mode: host`.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_NAMED_PORTS_H
#define SB_APPLETS_WORKER_NETWORK_NAMED_PORTS_H
#include "applets/worker/network/data_plane.h"

/* for each task; every port adds three rules for the task's packets */
enum { NAMED_PORTS_MAX = 64 };

struct named_port {
	uint32_t address; /* at which the server listens */
	uint32_t subnet;
	uint8_t subnet_bits, protocol; /* IPPROTO_TCP or IPPROTO_UDP */
	uint16_t port;
};

/* The value of data_plane.named_tasks. Zeroed at first. */
struct named_task {
	struct named_port ports[NAMED_PORTS_MAX];
	uint32_t count;
	/* The fields below belong to listeners.c, which decides when to query the kernel. */
	int64_t pid;
	uint64_t started_ms, looked_ms, change;
	uint64_t refused_ms; /* since when the task has refused the same ports, or 0 */
	char awaited_ports[NETMAP_AWAITED_MAX]; /* the awaited ports at the last query */
	int has_listener; /* the task listens at an address other than loopback */
	int has_listened; /* some query has found a listening TCP port of this process */
};

/* Reads a line of EVENT_SOCKETS. Returns true for a socket that takes new clients. *address: where
 * it listens; out->address is 0 unless that is an address of IPv4. */
bool named_ports_parse(struct slice line, struct named_port *out, struct ip *address);

struct task;
/* Reads a task's part of EVENT_SOCKETS. Returns true if its ports have changed. A closed listener
 * changes nothing: its connections may go on. */
bool named_ports_read(struct data_plane *d, const struct task *task, struct slice lines);
/* Returns the ports of a task on this node, if its clients arrive in that network; else NULL. */
const struct named_task *named_ports_find(const struct data_plane *d,
					  const struct netmap_network *network,
					  const struct netmap_task *task);
/* Adds the rules for the tasks of a service's netmap record to the set of desired rules that is
 * being computed. */
void named_ports_want(struct data_plane *d, const struct netmap *map, struct buf *out);
#endif
