/* encryption.h - which networks cross the hosts through the tunnel (applets/tunnel). Pure.
 *
 * Encryption is the swarm's setting, ENCRYPTION_LABEL, and holds for all overlay networks. A
 * network's option "encrypted" holds whatever the swarm has chosen.
 *
 * The setting can change while containers run, but a container's MTU and its gateway's MAC address
 * cannot. So a network keeps these two as it was made, for the tunnel or for plain VXLAN, and only
 * its path follows the setting.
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
