/* encryption_rules.h - checks requests that switch encryption between nodes on or off. Pure.
 *
 * All nodes switch between plain traffic and the encrypted tunnel (model/encryption.h) at once, and
 * a node that missed the switch could reach no other node. So each node must be ready and able to
 * switch, and the client must first have asked the nodes to test both kinds of connection
 * (swarm/swarm/encryption_switch.h).
 */
#ifndef SB_APPLETS_MANAGER_API_ENCRYPTION_RULES_H
#define SB_APPLETS_MANAGER_API_ENCRYPTION_RULES_H
#include "applets/manager/api/private.h"

/* Checks a changed spec. A spec that lacks the setting gets the stored one, so that no client
 * turns encryption off by omission. Returns 0, or -1 after replying with an error. */
[[nodiscard]] int encryption_rules_check_swarm(struct call *c, struct cluster_spec *spec);
#endif
