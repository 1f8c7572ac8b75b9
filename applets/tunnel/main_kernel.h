/* main_kernel.h - uses the kernel's WireGuard, which is faster than our own. I/O. */
#ifndef SB_APPLETS_TUNNEL_MAIN_KERNEL_H
#define SB_APPLETS_TUNNEL_MAIN_KERNEL_H
#include "base/err.h"
#include "applets/tunnel/tunnel.h"

struct kernel_tunnel {
	uint16_t type;			/* of WireGuard's messages; 0: the kernel has none */
	int index;			/* of the interface */
	struct noise_key applied;	/* the public key that it uses */
	struct buf messages;		/* private */
};

/* Creates the interface. 0; or the kernel's WireGuard cannot be used: ERR_UNSUPPORTED, or an error
 * of netlink_send. Call kernel_tunnel_close in either case. */
int kernel_tunnel_open(struct kernel_tunnel *k, struct errmsg *msg);
/* struct tunnel's `tell`; context: the struct kernel_tunnel. */
void kernel_tunnel_peer(void *context, const struct device_peer *peer);
/* Sends the changes of peers, and the node's key if it is new. */
void kernel_tunnel_apply(struct kernel_tunnel *k, const struct noise_identity *own);
/* Removes the interface. */
void kernel_tunnel_close(struct kernel_tunnel *k);

/* Passes the kernel's counters of all peers to tunnel_count. */
void kernel_tunnel_count(struct kernel_tunnel *k, struct tunnel *t);
#endif
