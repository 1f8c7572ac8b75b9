/* oversize.h - packets that are larger than a network carries. Pure.
 *
 * A swarm network's MTU is smaller than Ethernet's. A container may route for inner clients, as
 * with Docker-in-Docker or a VPN. These clients announce a maximum segment size (MSS) that does not
 * fit the network, and their peers may never receive the ICMP error. So the node lowers the MSS of
 * each TCP connection that it forwards into or out of a network.
 *
 * If a network was created for plain VXLAN and now uses the encrypted tunnel, its containers keep
 * an MTU that the tunnel cannot carry in one packet. Their TCP connections get the tunnel's MSS,
 * and other full-size packets travel between the hosts in two fragments. Path MTU discovery cannot
 * replace this: a VXLAN device's ICMP error does not reach the sender of a connection with NAT.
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
