/* forwarding.h - leads clients to a container that has no interface in the ingress network. Pure.
 *
 * Other nodes send the clients of a task with NETMAP_FORWARDED to its address in the ingress
 * network, as for any task. The task's node translates that address to the one in the network that
 * has the container's default route. Clients that enter at this node go there directly.
 *
 * The answers must return through the node of entry, but the host would route them by the client's
 * address, which may even be its own. So while the host routes a packet of such a connection, a
 * stand-in for the node of entry replaces the client's address. Each stand-in has a route and a
 * neighbour entry that lead to its node through the ingress network (overlay.c). The client's
 * address is back before the firewall's chain FORWARD, and no stand-in leaves the host.
 *
 * IPv6 clients need none of this: they enter the task's own network (netmap_ipv6_entry).
 */
#ifndef SB_APPLETS_WORKER_NETWORK_FORWARDING_H
#define SB_APPLETS_WORKER_NETWORK_FORWARDING_H
#include "applets/worker/network/data_plane.h"
#include "applets/lib/net/nft.h"

/* Returns the placeholder address that replaces the address of a client that entered at this node,
 * while replies are routed. It is in 248.0.0.0/6, which no network uses (RFC 1112, 4). */
uint32_t forwarding_stand_in(const struct netmap_node *node);
/* Returns true for the address of a task on this node that no interface has. */
bool forwarding_is_virtual_address(const struct data_plane *d, const struct netmap_network *network,
				   const struct netmap_task *task);

/* The next three functions add sets and chains to a new nftables table, and a rule to each chain
 * that the caller names. */

/* `chain` belongs to the hook "prerouting", after NAT. Forwarded connections skip the rest of
 * it. */
void forwarding_add_before_routing(struct buf *out, struct nft_table table, const char *chain);
/* `chain` belongs to the hook "forward". */
void forwarding_add_after_routing(struct buf *out, struct nft_table table, const char *chain);
/* The two chains do destination NAT, for packets in transit and for the node's own packets. */
void forwarding_add_translation(struct buf *out, struct nft_table table, const char *passing_chain,
				const char *own_chain);

/* These add to the set of desired rules that is being computed: for the ingress network, for
 * another node with this conntrack zone, and for the tasks of a service's netmap record. */
void forwarding_want_ingress(struct data_plane *d, struct buf *out);
void forwarding_want_node(struct data_plane *d, const struct netmap_node *node, uint16_t zone,
			  struct buf *out);
void forwarding_want_tasks(struct data_plane *d, const struct netmap *map, struct buf *out);
#endif
