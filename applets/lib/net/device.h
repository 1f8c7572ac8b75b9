/* device.h - interfaces that we create and give an address, and the kernel's WireGuard. Pure.
 *
 * Appends messages as net/link.h does. Sources: rtnetlink(7) and linux/wireguard.h.
 */
#ifndef SB_NET_DEVICE_H
#define SB_NET_DEVICE_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

/* The interface that leads to other nodes through the tunnel (applets/tunnel). It carries the VXLAN
 * packets of encrypted networks, on a port of their own. */
#define TUNNEL_INTERFACE "swarmbox0"
enum {
	TUNNEL_PORT = 2377,		/* UDP, between the hosts */
	TUNNEL_VXLAN_PORT = 4790,	/* UDP, in the tunnel */
	/* WireGuard's usual value. It pads the packet to 1424 bytes, and then adds 32. IPv4 and UDP
	 * add 28. */
	TUNNEL_MTU = 1420,
};

/* Creates an interface of that kind: "wireguard" or "bridge". */
void device_add(struct buf *out, const char *name, const char *kind);
/* Sets the interface's address and MTU, and turns it on. */
struct device_address {
	int index;		/* of the interface */
	uint32_t mtu;
	uint32_t address;	/* IPv4, host byte order */
	uint8_t bits;		/* of the subnet that is behind the interface */
};
void device_set_address(struct buf *out, const struct device_address *a);

/* ---- the kernel's WireGuard ---- */

/* Asks, in the family NETLINK_TUNNELS, for the type of the messages below. */
void device_ask_type(struct buf *out);
/* Reads the answer; 0: it is another message. */
uint16_t device_read_type(const struct netlink_message *message);
/* Sets the private key (32 bytes) and the UDP port TUNNEL_PORT. */
void device_set_key(struct buf *out, uint16_t type, int index, const void *key);

struct device_peer {
	const void *key;	/* its public key, 32 bytes */
	int is_removed;		/* then the following are not used */
	struct ip endpoint;	/* not set: no change */
	uint16_t port;		/* of the endpoint */
	uint32_t address;	/* in the tunnel */
	uint16_t keepalive_s;	/* 0: none */
};
/* Adds, changes or removes a peer. */
void device_set_peer(struct buf *out, uint16_t type, int index, const struct device_peer *peer);

/* Asks for the interface's peers. The answer has several messages, and contains the secret key. */
void device_ask_traffic(struct buf *out, uint16_t type, int index);
struct device_traffic {
	uint32_t address;	/* of a peer, in the tunnel */
	uint64_t sent, received;	/* bytes */
	struct ip endpoint;	/* where it was last heard; may be not set */
	uint16_t port;
};
/* Returns the peers in one message of that answer, for device_next_traffic. */
struct slice device_read_peers(const struct netlink_message *message);
/* Removes the next peer from *peers. Returns 0 at the end. */
int device_next_traffic(struct slice *peers, struct device_traffic *traffic);
#endif
