/* fib.h - netlink messages for the host's IPv4 routes and addresses: rtnetlink(7). Pure.
 *
 * Appends messages as net/link.h does. Addresses are in host byte order.
 */
#ifndef SB_NET_FIB_H
#define SB_NET_FIB_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

/* A route. It has no padding, so that it can be a map's key. */
struct fib_route {
	uint32_t subnet; /* its first address */
	uint32_t bits;
	uint32_t table;
	int index; /* its interface's index, or 0 if it has several */
};

/* Requests the routes of all tables. */
void fib_list(struct buf *out);
/* Reads an answer or a notification about a route that leads to other hosts. *is_gone: the kernel
 * reports its removal. 0, or ERR_INVALID: the message is about something else. */
[[nodiscard]] int fib_parse(const struct netlink_message *message, struct fib_route *out,
			    int *is_gone);
/* Returns true if the route has an address in common with the subnet. */
bool fib_overlaps(const struct fib_route *route, uint32_t subnet, uint32_t bits);

/* These add and remove a route to one address, which is also the route's next hop on that
 * interface. The route is in the table "local", so no routing rule of a VPN comes before it. */
void fib_add_next_hop(struct buf *out, int index, uint32_t address);
void fib_remove_next_hop(struct buf *out, int index, uint32_t address);

/* These add what another program has removed: the route to the subnet behind an interface, and the
 * interface's address there. Neither fails if that exists, or if the interface is gone. */
void fib_restore(struct buf *out, const struct fib_route *route);
void fib_restore_address(struct buf *out, int index, struct ip address, uint8_t bits);
#endif
