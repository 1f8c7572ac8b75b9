/* encryption.h - which networks cross the hosts through the tunnel (applets/tunnel). Pure.
 *
 * The swarm's setting ENCRYPTION_LABEL applies to all overlay networks. A network with the option
 * "encrypted" is encrypted regardless of that setting.
 *
 * The setting can change while containers run, but a container's MTU and its gateway's MAC address
 * cannot. So a network keeps the MTU and MAC address with which it was created, for the tunnel or
 * for plain VXLAN. Only the path of its packets follows the setting.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_MODEL_ENCRYPTION_H
#define SB_MODEL_ENCRYPTION_H
#include <stdbool.h>
#include "applets/lib/model/node.h"

#define ENCRYPTED_OPTION "encrypted"
/* The two paths between nodes, in the results of `network doctor`. */
#define PATH_PLAIN  "plain"
#define PATH_TUNNEL "tunnel"

/* Returns true if the swarm encrypts all its networks. cluster: may be NULL, as below. */
bool encryption_is_on(const struct cluster *cluster);
/* Returns true if the network's packets between nodes are encrypted. */
bool encryption_covers(const struct cluster *cluster, const struct network *n);
/* Returns true if the network has the MTU and the MAC addresses of the tunnel. */
bool encryption_made_for_tunnel(const struct network *n);
#endif
