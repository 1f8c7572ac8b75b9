/* tunnel_needs.h - finds out whether this host can encrypt its traffic to other nodes. I/O.
 *
 * The checks need no running tunnel, and create nothing. They may make the kernel load a module.
 */
#ifndef SB_APPLETS_DAEMON_HOST_TUNNEL_NEEDS_H
#define SB_APPLETS_DAEMON_HOST_TUNNEL_NEEDS_H

/* The first requirement of the encrypted tunnel that this host does not meet. */
enum tunnel_lack {
	TUNNEL_LACKS_NOTHING,
	TUNNEL_LACKS_RIGHT, /* the daemon lacks CAP_NET_ADMIN */
	TUNNEL_LACKS_NFTABLES,
	TUNNEL_LACKS_VXLAN,
	TUNNEL_LACKS_DEVICE, /* the kernel has neither WireGuard nor /dev/net/tun */
	TUNNEL_LACKS_ACCESS, /* no access to /dev/net/tun, and no WireGuard */
	TUNNEL_LACKS_PORT, /* another program uses the tunnel's UDP port */
};

enum tunnel_lack tunnel_needs_check(void);
/* Checks only the device: TUNNEL_LACKS_NOTHING, TUNNEL_LACKS_DEVICE or TUNNEL_LACKS_ACCESS. */
enum tunnel_lack tunnel_needs_check_device(void);
/* Returns the static words for a node's encryption_obstacle (model/node.h); NULL for
 * TUNNEL_LACKS_NOTHING. */
const char *tunnel_needs_obstacle(enum tunnel_lack lack);
#endif
