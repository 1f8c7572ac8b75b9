/* data_plane.h - the kernel settings of a node for the swarm's networks and ports. Pure.
 *
 * Keeps the netmap, which lists the networks and tasks. The kernel reports the node's interfaces,
 * and lb reports which published ports are free on this node. From these three, data_plane_run
 * computes the settings that the kernel should have, and returns the messages that change the last
 * settings into the new ones. It only looks at what may have changed: records of the netmap, and
 * networks.
 *
 * Each network is a bridge, which the engine creates. It gets a VXLAN device as a port, with an
 * entry for each task and node behind it (overlay.c). Nodes that are reached by IPv6 are behind a
 * second device. One nftables table for each family translates virtual IPs and published ports to
 * tasks (rules.c, forwarding.h), and keeps the networks apart (isolation.c). If the kernel lacks
 * VXLAN or nftables, lb alone serves the ports. repair.c undoes other programs' changes.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_DATA_PLANE_H
#define SB_APPLETS_WORKER_NETWORK_DATA_PLANE_H
#include "applets/worker/network/wanted.h"
#include "applets/lib/step/step.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/problem.h"
#include "applets/lib/model/table.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

/* VXLAN adds 50 bytes of headers: 14 Ethernet, 20 IPv4, 8 UDP, 8 VXLAN. IPv6 has 20 more. */
enum { VXLAN_BYTES = 50, IPV6_MORE_BYTES = 20, ETHERNET_MTU = 1500 };
#define DATA_PLANE_TABLE "swarmbox"

enum table_state {
	TABLE_UNKNOWN,		/* an earlier daemon or a refused change may have left a table */
	TABLE_NONE,
	TABLE_MADE,
};

struct data_plane {
	/* private */
	struct map links;	/* index, in hex -> struct link */
	struct map addresses;	/* the host's: ip_packed -> struct link_address */
	char own_bridge[LINK_NAME_MAX + 1];	/* of data_plane_add_ingress */
	int links_due;		/* a VXLAN device may be needless */
	struct map records;	/* the netmap: id -> struct plane_record */
	struct plane_record *due;	/* records whose settings may have changed */
	uint64_t round;		/* counts the complete netmaps */
	uint64_t changes;	/* read: counts those of records, and of other programs' rules */
	uint64_t rules_change;	/* read: the number of the last change of such rules */
	struct map networks;	/* of the records: id -> struct plane_network */
	struct arena nodes_arena;	/* of nodes */
	struct netmap nodes;	/* the record that lists all nodes */
	int nodes_due;		/* it has changed */
	uint32_t own;		/* this node's `address` there; 0 = not known yet */
	struct netmap_node self;	/* its whole entry; id NULL: not listed */
	int has_ipv6_peers;	/* read: it reaches some node by IPv6 */
	int has_ipv6_nodes;	/* some node's main address is IPv6; all nodes then leave room for
				 * that header, also while they lack an address in that family */
	int paths_due;		/* read: the nodes' addresses or this host's have changed */
	struct map served;	/* "tcp-8080" -> the families in which lb serves it, as bits */
	struct map named_tasks;	/* id of a task here -> struct named_task (named_ports.h) */
	struct wanted entries;	/* of bridges and VXLAN devices */
	struct wanted rules;
	struct wanted_group rules_of_nodes;
	struct buf silent;	/* gateways that do not answer: MAC addresses */
	struct buf peers;	/* the last result of data_plane_peers */
	int peers_due;
	struct map routes;	/* the host's: struct fib_route -> NULL */
	int routes_due;		/* read: they or the interfaces have changed */
	int ports_due;		/* read: the ports that this node needs have changed */
	struct map orphans;	/* index of a container's interface -> name of its former bridge */
	struct map engine_mtus;	/* name of a bridge -> see data_plane_note_mtu */
	struct map reused;	/* id of a network -> name of its bridge, if made for another */
	struct map rebuilt;	/* names of the bridges of data_plane_rebuild -> NULL */
	struct buf repairs;	/* messages for the next run */
	int has_lost_bridge;	/* read, and reset: one of ours was removed */
	struct ip named;	/* set by the caller: the address that the user has named for this
				 * node. While the host lacks it, no packet leaves from another */
	enum table_state table;
	int tables;		/* for so many families; IPv4 comes first */
	int is_table_new;	/* the last run has created them */
	bool has_seal;		/* they have the chains of seal_rules.h */
	bool is_vacated;	/* set by the caller: it is leaving, and its last task is gone */
	int lacks_ipv6_rules;	/* read, and reset: see data_plane_retry_without_ipv6 */
	int known;		/* a complete netmap has arrived; until then everything stays as an
				 * earlier daemon left it */
	int leaving;		/* the kernel should have no settings */
	struct buf news;	/* read, and reset: lines with the records that have changed */
	size_t bytes;		/* read: size of all records as lines */
	int no_vips;		/* read: see data_plane_without_vips */
	int accepted_tables;	/* read: see data_plane_accepted */
	int is_blocked;		/* read: see data_plane_blocked */
	unsigned spared;	/* read: see data_plane_spared */
	bool engine_forwards_ipv6;	/* likewise */
	int is_guarded;		/* see data_plane_guarded */
};

void data_plane_init(struct data_plane *d);
void data_plane_done(struct data_plane *d);

/* Reads changes of the interfaces, in the format of io/netlink.h. */
void data_plane_links(struct data_plane *d, struct slice messages);
/* Begins a complete netmap: data_plane_end removes the records that do not come before. */
void data_plane_begin(struct data_plane *d);
void data_plane_end(struct data_plane *d);
/* Sets a record of the netmap (net/netmap.h). Ignores an invalid one. */
void data_plane_record(struct data_plane *d, struct slice text);
/* Appends all records, as lines. */
void data_plane_records(const struct data_plane *d, struct buf *out);
/* Returns 1 if the service has published ports. */
int data_plane_has_ports(const struct data_plane *d, const char *service_id);
/* Returns true if the service has routes, or has had some whose requests may still be open. */
bool data_plane_has_had_routes(const struct data_plane *d, const char *service_id);
/* Returns the networks' gateways, from which the lb of every node connects; in the arena. */
const uint32_t *data_plane_gateways(const struct data_plane *d, struct arena *a, uint32_t *count);
/* Returns 1 if another task of the service than this one accepts new connections. */
int data_plane_has_other_open(const struct data_plane *d, const char *service_id,
			      const char *task_id);
/* Returns an address in the subnet that an interface other than our bridges has, or NULL. */
const struct link_address *data_plane_address_in(const struct data_plane *d,
						 const struct ip_subnet *subnet);
/* Returns the name of an interface that has an address in the subnet and is no bridge of ours, or
 * NULL. A bridge with that subnet would cut the host off from that interface's network. An
 * IPv6 subnet counts only if the node uses IPv6; otherwise data_plane_routes names it. */
const char *data_plane_conflict(const struct data_plane *d, struct slice subnet);
/* Returns the swarm's UDP port for VXLAN. */
uint16_t data_plane_port(const struct data_plane *d);
/* Returns the MTU for a network's containers. path_mtu: between the nodes; 0: that of this node's
 * interface, but at most ETHERNET_MTU, since jumbo frames seldom reach all other nodes. */
uint32_t data_plane_mtu(const struct data_plane *d, uint32_t path_mtu, int is_encrypted,
			int has_ipv6);
/* Notes the MTU that the engine gives the network's containers; 0 forgets it. It is fixed when the
 * engine creates the network, and our devices must not carry less. */
void data_plane_note_mtu(struct data_plane *d, const char *network_id, uint32_t mtu);
/* Returns that MTU, or 0. */
uint32_t data_plane_engine_mtu(const struct data_plane *d, const char *bridge_name);

struct mtu_review {
	uint32_t present; /* as the engine has fixed it; 0: not known */
	uint32_t fitting; /* the most that reaches other nodes; 0: there are none */
	/* A new network would get another MTU: the interface's has changed, the first IPv6 node has
	 * joined, or the last has left. */
	int is_outdated;
};

/* Compares that MTU with the host and the nodes. The other parameters are those of
 * data_plane_mtu. */
struct mtu_review data_plane_review_mtu(const struct data_plane *d, const char *network_id,
					uint32_t path_mtu, int is_encrypted, int has_ipv6);
/* Sets whether the host's firewall may drop translated packets. Then our table only protects the
 * networks, and lb serves the ports. */
void data_plane_blocked(struct data_plane *d, int is_blocked);
/* Sets whether the kernel lacks our table. Then the netmap tells dns to resolve the names of
 * services to their tasks. */
void data_plane_without_vips(struct data_plane *d, int no_vips);
/* Sets how many tables the kernel has. Without one, the netmap makes dns bind port 53; without the
 * second, AAAA records lead to the tasks. */
void data_plane_accepted(struct data_plane *d, int tables);
/* The kernel has refused rules. Returns 1 if it may only lack nftables for IPv6: then the next run
 * leaves that table out. */
int data_plane_retry_without_ipv6(struct data_plane *d);
/* Returns 1 if a network has IPv6. is_here: only one with its bridge on this node counts. */
int data_plane_has_ipv6_network(const struct data_plane *d, int is_here);
/* Returns a lasting address in the other family, on the interface of the node's main address; it
 * may be not set. Also sets PROBLEM_FAMILY for each node without a common family, and
 * PROBLEM_IPV6_RULES. Resets paths_due. */
struct ip data_plane_paths(struct data_plane *d, struct problems *problems);
/* The node leaves the swarm: removes all settings. */
void data_plane_leave(struct data_plane *d);
/* Reads lb's status (lb_status in applets/lb/routing/lb.h). whole: these are all ports. */
void data_plane_ports(struct data_plane *d, struct slice status, int whole);

struct plane_changes {
	struct buf links;	/* for the netlink family of net/link.h */
	struct buf rules;	/* of net/nft.h: one transaction */
	/* Addresses of tasks that connections should leave, as uint32_t in host byte order: */
	struct buf ended;	/* the task or its node is gone; also the virtual IP from which such
				 * a task has connected */
	struct buf silent;	/* its node has stopped answering */
};

/* Appends the changes since the last call to the four buffers, which are empty. */
void data_plane_run(struct data_plane *d, struct plane_changes *out);
/* Appends the creation of the ingress network's bridge, in the format of net/link.h. Later runs
 * give it its address. */
void data_plane_add_ingress(struct data_plane *d, const char *network_id, struct buf *out);
/* Returns true if the kernel's interfaces are known, and the network's bridge is not among them. */
bool data_plane_lacks_bridge(const struct data_plane *d, const char *network_id);
/* Appends the creation of the network's bridge, if another program than the engine has removed it.
 * Later runs give it its address and its containers. Returns true if it was missing. */
bool data_plane_rebuild(struct data_plane *d, const char *network_id, struct buf *out);
/* Appends the removal of the network's bridge, if that exists, in the format of net/link.h. */
void data_plane_drop_bridge(const struct data_plane *d, const char *network_id, struct buf *out);
/* Sets the nodes that do not answer, as in EVENT_SILENT. They get no new connections while
 * another node has a task of the service. */
void data_plane_silent(struct data_plane *d, struct slice peers);
/* Finds the nodes that tasks here may connect to. Returns 1 and the list, valid until the next
 * call, if it differs from the last one. */
int data_plane_peers(struct data_plane *d, const struct probe_peer **peers, uint32_t *count);
/* Appends the question whether this node has just sent packets of its networks to that address,
 * apart from ARP. See nft_ask_element. */
void data_plane_ask_used(struct ip path, struct buf *out);
/* Returns 1 if a network has its VXLAN device on this node. */
int data_plane_is_needed(const struct data_plane *d);
/* Returns 1 if the swarm has an encrypted network and another node. */
int data_plane_needs_tunnel(const struct data_plane *d);
/* Returns the private subnets to which the host has routes, except ours, as texts in a. Also sets
 * PROBLEM_SUBNET for the networks that hide such a route. Resets routes_due. */
struct strings data_plane_routes(struct data_plane *d, struct arena *a, struct problems *problems);
/* Returns the names of the interfaces that can be the parent of a macvlan or ipvlan network,
 * sorted, in a. They may have changed if routes_due is set. */
struct strings data_plane_interfaces(const struct data_plane *d, struct arena *a);
/* Sets the problems for the ports that this node needs and its firewall closes, and for the ports'
 * addresses that it lacks. rules: see net/firewall.h. Resets ports_due. */
void data_plane_closed_ports(struct data_plane *d, struct slice rules, struct problems *problems);
/* The kernel has refused or lost settings of this family: the next run sends all of them. */
void data_plane_repeat(struct data_plane *d, enum netlink_family family);
#endif
