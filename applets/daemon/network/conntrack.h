/* conntrack.h - the kernel's table of connections: finds and removes entries. Pure.
 *
 * An entry keeps a connection at the task that it was translated to. Removed with the task, it lets
 * the client's next packet reach another one.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_CONNTRACK_H
#define SB_APPLETS_DAEMON_NETWORK_CONNTRACK_H
#include "applets/lib/net/netlink.h"

/* Requests all connections, of both families. */
void conntrack_list(struct buf *out);

struct conntrack {
	/* Who answers, after translation. Of IPv6 the last 4 bytes: the task's IPv4 address. */
	uint32_t server;
	uint32_t client;	/* likewise, to whom it answers */
	int is_tcp;
	uint8_t family;		/* NFPROTO_* */
	int answered;		/* it has answered at least once */
	int established;	/* TCP, and neither side has closed it */
	struct slice reply;	/* the server's tuple, for conntrack_remove */
};
/* Parses an answer to conntrack_list. 0, or ERR_INVALID: the message is about something else. */
int conntrack_parse(const struct netlink_message *message, struct conntrack *out);
/* Names the entry by the server's tuple: since the listing, the client may have reused its own
 * tuple for a connection to another task. */
void conntrack_remove(struct buf *out, const struct conntrack *connection);
#endif
