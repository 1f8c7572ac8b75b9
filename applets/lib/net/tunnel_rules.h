/* tunnel_rules.h - the rules that let encrypted networks use only the tunnel. Pure. */
#ifndef SB_NET_TUNNEL_RULES_H
#define SB_NET_TUNNEL_RULES_H
#include "base/buf.h"

#define TUNNEL_TABLE "swarmbox-tunnel"

/* Appends a transaction (net/nft.h) that creates, or replaces, a table with these rules. The kernel
 * accepts VXLAN packets from any sender, so those for encrypted networks must come through the
 * tunnel, or from OWN_VXLAN_PORT on the loopback. From the tunnel, this node accepts nothing else,
 * and containers cannot send into it. Those VXLAN packets leave by no other interface. */
void tunnel_rules_build(struct buf *out);
/* Removes the table. Does nothing if there is no such table. */
void tunnel_rules_remove(struct buf *out);
#endif
