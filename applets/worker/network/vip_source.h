/* vip_source.h - makes a project's one-replica service connect from its virtual IP. Pure.
 *
 * Servers admit a client by the address of its name, and proxies resolve a name only once. The
 * virtual IP outlives every task, so the node of a task with NETMAP_SINGLE translates the source of
 * its new connections within each network. The task keeps its own address.
 *
 * The frames of such a connection get the node's MAC address as their source. The server's node
 * then returns the replies as it does for a published port (rules_table.c). So no node needs to
 * know where a virtual IP is, two tasks can use it during an update, and open connections survive
 * scaling. Connections to a task with NETMAP_NO_WAY_BACK are not changed.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_VIP_SOURCE_H
#define SB_APPLETS_WORKER_NETWORK_VIP_SOURCE_H
#include "applets/worker/network/data_plane.h"
#include "applets/lib/net/nft.h"

/* Adds this module's sets to a new table, and appends the last rules to `chain`, which does source
 * NAT. */
void vip_source_add(struct buf *out, struct nft_table table, const char *chain);
/* These add to the set of desired rules that is being computed: for all networks, and for a
 * service's tasks in one network and IP family. vip_source_want_tasks needs a network that reaches
 * other nodes. */
void vip_source_want_networks(struct data_plane *d, struct buf *out);
void vip_source_want_tasks(struct data_plane *d, const struct netmap_network *network,
			   enum ip_family family, struct buf *out);
#endif
