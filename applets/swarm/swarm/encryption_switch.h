/* encryption_switch.h - `swarm update --encryption`: turns encryption on or off while running.
 * Pure.
 *
 * Packets between nodes take one of two paths: the encrypted tunnel or plain VXLAN. The command
 * first makes all nodes run the tunnel and check both paths, as `network doctor` does. Only then
 * does it change the setting (model/encryption.h), so a closed port leaves the swarm unchanged.
 */
#ifndef SB_APPLETS_SWARM_SWARM_ENCRYPTION_SWITCH_H
#define SB_APPLETS_SWARM_SWARM_ENCRYPTION_SWITCH_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"

/* Checks that each node reaches each other node on the wanted path (the tunnel if turns_on, else
 * plain VXLAN). Returns 1 if the caller's update will switch several nodes, 0 if there is nothing
 * to check, or an error with msg. After an error the swarm is unchanged. The caller's update must
 * remove ENCRYPTION_CHECK_LABEL. */
[[nodiscard]] int encryption_switch_prepare(struct cli *cli, bool turns_on, struct errmsg *msg);
/* Ends the nodes' checks, if the caller's update has failed. */
void encryption_switch_cancel(struct cli *cli);
/* After the caller's update, waits until each node reaches the others again. Returns 0, or an error
 * with msg. */
[[nodiscard]] int encryption_switch_verify(struct cli *cli, bool turns_on, struct errmsg *msg);
#endif
