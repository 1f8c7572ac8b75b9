/* encryption_switch.h - `swarm update --encryption`: switches a running swarm's path. Pure.
 *
 * The command first makes all nodes run the tunnel and check both paths, as `network doctor` does.
 * Only then does it change the setting (model/encryption.h), so a closed port changes nothing.
 */
#ifndef SB_APPLETS_SWARM_SWARM_ENCRYPTION_SWITCH_H
#define SB_APPLETS_SWARM_SWARM_ENCRYPTION_SWITCH_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"

/* Proves that each node reaches each other node on the wanted path. Returns 1 if the caller's
 * update will switch several nodes, 0 if there is nothing to prove, or an error with msg; the swarm
 * is then as before. The caller's update must remove ENCRYPTION_CHECK_LABEL. */
[[nodiscard]] int encryption_switch_prepare(struct cli *cli, bool turns_on, struct errmsg *msg);
/* Ends the nodes' checks, if the caller's update has failed. */
void encryption_switch_cancel(struct cli *cli);
/* After that update: waits until each node reaches the others again. 0, or an error with msg. */
[[nodiscard]] int encryption_switch_verify(struct cli *cli, bool turns_on, struct errmsg *msg);
#endif
