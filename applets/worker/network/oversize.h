/* oversize.h - networks that were made for plain VXLAN, and use the tunnel. Pure.
 *
 * Their containers keep an MTU that the tunnel cannot carry in one packet. New TCP connections get
 * a smaller maximum segment size (MSS). Other full packets cross the hosts in two fragments.
 *
 * Path MTU discovery cannot do that job: a VXLAN device's ICMP error does not reach the sender of a
 * translated connection.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_OVERSIZE_H
#define SB_APPLETS_WORKER_NETWORK_OVERSIZE_H
#include "applets/worker/network/data_plane.h"

/* Names the chain that lowers the MSS in the current round of rules, if a network needs it. */
void oversize_clamp_mss(struct data_plane *d, struct buf *out);
/* Appends the message that lets full packets into the tunnel, if a network needs that. */
void oversize_widen_tunnel(const struct data_plane *d, struct buf *out);
#endif
