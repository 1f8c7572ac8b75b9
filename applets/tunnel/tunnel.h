/* tunnel.h - encrypted packets between all nodes: WireGuard's protocol as a state machine. Pure.
 *
 * Follows "WireGuard: Next Generation Kernel Network Tunnel", section 6, so nodes whose kernel has
 * WireGuard and nodes that use this file can talk to each other. The managers distribute the public
 * keys with the netmap. A node without a key there can neither send nor receive.
 *
 * Each node has an address in the tunnel, which follows from its id (netmap_tunnel_address). A
 * packet's sender must have the address that belongs to the key.
 */
#ifndef SB_APPLETS_TUNNEL_TUNNEL_H
#define SB_APPLETS_TUNNEL_TUNNEL_H
#include "base/map.h"
#include "applets/lib/net/netmap.h"
#include "crypt/noise.h"
#include "applets/lib/net/device.h"

enum {
	/* Sizes of a packet and of a datagram that contains one: more than any MTU allows. */
	TUNNEL_PACKET_MAX = 2048, TUNNEL_DATAGRAM_MAX = TUNNEL_PACKET_MAX + 32,
	/* Times and limits from section 6.1 of the paper: */
	TUNNEL_REKEY_MS = 120000,	/* the initiator of a session begins the next one */
	TUNNEL_REJECT_MS = 180000,	/* a session is no longer used */
	TUNNEL_RETRY_MS = 5000,		/* between two handshakes with the same node */
	TUNNEL_GIVE_UP_MS = 90000,	/* an unanswered handshake is no longer repeated */
	TUNNEL_KEEPALIVE_MS = 10000,	/* after a received packet, an empty one answers it */
	TUNNEL_NAT_MS = 25000,		/* behind NAT, a packet so often, or once in each
					 * heartbeat that is set for this node */
	/* Handshakes in a second. Above that, a sender must first prove that it receives packets at
	 * its address. */
	TUNNEL_HANDSHAKES_MAX = 100,
	TUNNEL_SENDER_MAX = 20,		/* of one address that has proven it */
	TUNNEL_SENDERS = 256,		/* counters for such addresses */
	/* A peer answers a packet within TUNNEL_KEEPALIVE_MS, and a handshake is repeated within
	 * each review. So a peer is silent after so many reviews in which we only sent. */
	TUNNEL_REVIEW_MS = 6000, TUNNEL_SILENT_REVIEWS = 3,
	TUNNEL_WINDOW = 2048,		/* a packet may arrive after so many later ones */
	TUNNEL_SAVED_BYTES = 38,	/* for each peer, of tunnel_save_endpoints */
};

struct tunnel_endpoint {
	struct ip address;	/* not set: not known */
	uint16_t port;
};

struct tunnel {
	/* Set by the caller. If the kernel has WireGuard, `tell` gets the peers, and `send` and
	 * `deliver` are not used. Else `tell` is NULL. */
	void (*tell)(void *context, const struct device_peer *peer);
	void (*send)(void *context, struct tunnel_endpoint to, const void *datagram, size_t n);
	/* Receives a decrypted packet, for the local network stack. */
	void (*deliver)(void *context, const void *packet, size_t n);
	void (*random)(void *out, size_t n);	/* fills in n random bytes */
	void *context;
	/* Learns that a peer has become silent, or has ceased to be. Only for tunnel_review. */
	void (*note)(const char *node_id, int is_silent);
	uint64_t epoch_ms;		/* the Unix time at which now_ms was 0; it may only grow */

	struct noise_identity next;	/* read `open`: the public key for the managers */
	struct noise_identity identity;	/* read: in use; see tunnel_init */
	struct ip listed;		/* read: this node's main address in the netmap, if any */
	int needs_ipv6;			/* read: a node is reached by IPv6 */
	uint64_t next_ms;		/* read: call tunnel_tick then; UINT64_MAX: never */
	int is_behind_nat;		/* read: see tunnel_behind_nat */
	/* private: */
	struct map peers;		/* address in the tunnel, 4 bytes -> struct tunnel_peer */
	struct tunnel_peer **slots;	/* the same, by the lower 16 bits of a session's index */
	uint32_t slot_count;
	uint32_t nat_ms;		/* TUNNEL_NAT_MS or more */
	uint32_t sessions;		/* counts them, for their indexes */
	uint64_t round;			/* of tunnel_nodes */
	uint64_t stranger_ms;		/* when a node with an unknown key tried to connect. Its key
					 * is probably under way: then we connect; 0: never */
	uint64_t second;		/* in which handshakes are counted */
	uint32_t handshakes;
	uint8_t senders[TUNNEL_SENDERS];	/* handshakes by address, when there are many */
	struct noise_key cookie_secret;
	uint64_t cookie_ms;		/* the secret is renewed then */
};

/* Initialises everything but the first seven fields. secret: random bytes, the node's key. former:
 * its key before that, or the same. The tunnel uses that key as long as the netmap lists it. */
void tunnel_init(struct tunnel *t, const struct noise_key *secret, const struct noise_key *former);
void tunnel_done(struct tunnel *t);
/* Takes the netmap's record of all nodes: adds, changes and removes peers. */
void tunnel_nodes(struct tunnel *t, const struct netmap *record, uint64_t now_ms);
/* Others cannot connect to this node, so it opens a session with each peer and keeps it open. */
void tunnel_behind_nat(struct tunnel *t, int is_behind_nat, uint64_t now_ms);
/* Encrypts a packet of the local network stack, and sends it. */
void tunnel_transmit(struct tunnel *t, struct slice packet, uint64_t now_ms);
/* Handles a datagram from another node, or from anyone. */
void tunnel_receive(struct tunnel *t, struct tunnel_endpoint from, struct slice datagram,
		    uint64_t now_ms);
/* Does what is due: repeats handshakes, sends keepalives, wipes old keys. */
void tunnel_tick(struct tunnel *t, uint64_t now_ms);
/* Takes the counters that the kernel's WireGuard has for a peer. */
void tunnel_count(struct tunnel *t, const struct device_traffic *traffic);
/* Calls t->note for changes; call it every TUNNEL_REVIEW_MS. A peer ceases to be silent when it
 * answers, when it is removed, or when nothing has been sent to it for as many reviews. */
void tunnel_review(struct tunnel *t);
/* Appends where the peers were last heard. The netmap does not know that of a node behind NAT. */
void tunnel_save_endpoints(const struct tunnel *t, struct buf *out);
/* Begins new sessions with the peers, which may still use those of an earlier process. Call it
 * after the first tunnel_nodes. saved: that process's tunnel_save_endpoints, or empty. */
void tunnel_resume(struct tunnel *t, struct slice saved, uint64_t now_ms);
#endif
