/* oversize.h - packets that are larger than a network carries. Pure.
 *
 * A network's MTU is smaller than Ethernet's. A container that routes for others, as with
 * Docker-in-Docker or a VPN, lets them announce a maximum segment size (MSS) that does not fit, and
 * their peers may never receive the ICMP error. So the node lowers the MSS of each TCP connection
 * that it forwards into or out of a network.
 *
 * The containers of a network that was made for plain VXLAN, and uses the tunnel, keep an MTU that
 * the tunnel cannot carry in one packet. Their connections get the tunnel's MSS, and other full
 * packets cross the hosts in two fragments. Path MTU discovery cannot do that job: a VXLAN device's
 * ICMP error does not reach the sender of a translated connection.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_OVERSIZE_H
#define SB_APPLETS_WORKER_NETWORK_OVERSIZE_H
#include "applets/worker/network/data_plane.h"
#include "applets/lib/net/nft.h"

/* Adds the chain that lowers the MSS to a new table, and a jump to it in `chain`, which belongs to
 * the hook "forward". */
void oversize_add(struct buf *out, struct nft_table table, const char *chain);
/* Adds the rules of the MSS chain to the set of desired rules that is being computed. */
void oversize_clamp_mss(struct data_plane *d, struct buf *out);
/* Appends the message that lets full packets into the tunnel, if a network needs that. */
void oversize_widen_tunnel(const struct data_plane *d, struct buf *out);
#endif
