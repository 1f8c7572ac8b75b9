/* link.h - network interfaces, bridges, VXLAN devices and their neighbours: rtnetlink(7). Pure.
 *
 * Each function appends one message to out (net/netlink.h). Setting what is already set, or
 * removing what is already gone, is not an error (io/netlink.h).
 */
#ifndef SB_NET_LINK_H
#define SB_NET_LINK_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

enum {
	VXLAN_PORT = 4789,	/* UDP, RFC 7348, section 5 */
	/* From this port of 127.0.0.1, the daemon may send VXLAN to its own node. Only root can
	 * bind it. */
	OWN_VXLAN_PORT = 252,
};

/* Settings of link_set_bridge and link_set_forwarding that an interface lacks. */
enum { LINK_LACKS_FILTER = 1, LINK_LACKS_LOOPBACK = 2, LINK_LACKS_FORWARDING = 4 };

struct link {
	int index;
	int gone;		/* the kernel reports its removal */
	int master;		/* index of its bridge, or 0 */
	int is_up;
	int has_ipv6;		/* the kernel has that family, even if it is disabled here */
	unsigned lacks;		/* LINK_LACKS_* */
	uint32_t mtu;
	uint32_t vxlan_id, vxlan_port;	/* of a VXLAN device; else 0 */
	struct ip vxlan_local;	/* "::" if it has no such address */
	char name[LINK_NAME_MAX + 1];
	uint8_t address[8];	/* MAC address, then zeros; only zeros: it has none */
};

/* Reads a message about an interface: an answer or a notification. 0, or ERR_INVALID: the message
 * is about something else. */
int link_parse(const struct netlink_message *message, struct link *out);
/* Requests a list of all interfaces. */
void link_list(struct buf *out);
/* Requests only the bridges. The kernel sends no news of some of their settings. */
void link_list_bridges(struct buf *out);
void link_remove(struct buf *out, int index);
void link_set_mtu(struct buf *out, int index, uint32_t mtu);
/* Lets the host forward the packets that come by the interface. */
void link_set_forwarding(struct buf *out, int index);

struct link_address {
	int index;		/* of its interface */
	int gone;		/* the kernel reports its removal */
	struct ip address;
	uint8_t bits;		/* of its subnet */
	/* Other hosts may be told of it: not link-local, temporary, deprecated or tentative. */
	int is_lasting;
	char label[LINK_NAME_MAX + 1];	/* of IPv4: "eth0", or an alias such as "eth0:1" */
};
/* As link_parse and link_list, for the host's addresses in both families. */
int link_parse_address(const struct netlink_message *message, struct link_address *out);
void link_list_addresses(struct buf *out);

/* Gives the interface a further address, or renews it, for so many seconds; 0 removes it. */
void link_lease_address(struct buf *out, int index, uint32_t address, uint32_t lifetime_s);
/* Makes the interface a port of the bridge, and turns it on. */
void link_set_master(struct buf *out, int index, int bridge);

struct vxlan {
	const char *name;	/* at most LINK_NAME_MAX characters */
	uint32_t id;		/* 24 bits */
	uint16_t port;		/* UDP */
	struct ip local;	/* the sender's address, and so the family; not set: the kernel
				 * chooses one in that family */
	int bridge;		/* index of the bridge that it becomes a port of */
	uint32_t mtu;
};
/* Creates a VXLAN device (RFC 7348) that does not learn addresses: link_forward sets them. */
void link_add_vxlan(struct buf *out, const struct vxlan *vxlan);

/* Sets a bridge's MAC address and passes the packets that it carries through netfilter's IP hooks.
 * Turns it on. with_loopback: allows translating 127.0.0.1 to an address behind the bridge. */
void link_set_bridge(struct buf *out, int bridge, struct mac address, int with_loopback);
/* Lets the interface accept senders to which the route leads elsewhere (RFC 3704, 2.4). */
void link_set_loose(struct buf *out, int link);
/* Configures a port of a bridge. A VXLAN device gets no frames for unknown addresses, and the
 * bridge answers ARP for everything behind it. Any other port may send a frame back to its
 * sender. */
void link_set_port(struct buf *out, int port, int is_vxlan);

/* Reads a bridge's message about a port. Returns the port's index if it lacks the settings of
 * link_set_port for either kind of port; else 0. */
int link_parse_unset_port(const struct netlink_message *message);

/* Sends frames for this MAC address through the VXLAN device to the node `remote`. remote not
 * set: the device drops them. */
void link_forward(struct buf *out, int vxlan, struct mac address, struct ip remote);
void link_forward_remove(struct buf *out, int vxlan, struct mac address);
/* Sets the MAC address of an address behind this bridge, so that no ARP or NDP is needed. */
void link_neighbour(struct buf *out, int bridge, struct ip address, struct mac mac);
void link_neighbour_remove(struct buf *out, int bridge, struct ip address);

/* What link_neighbour or link_forward has set, or the kernel has learned. */
struct link_entry {
	int index;		/* of its interface */
	uint32_t address;	/* the last four bytes of a neighbour's, or of the MAC address */
	uint16_t prefix;	/* the first two bytes */
};
/* Reads the news of an entry's removal. 0, or ERR_INVALID: the message is about something else. */
int link_parse_lost_entry(const struct netlink_message *message, struct link_entry *out);
#endif
