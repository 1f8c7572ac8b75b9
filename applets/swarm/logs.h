/* logs.h - `swarmbox logs` and `log-level`: show and control the log of this node's daemon.
 * Pure. */
#ifndef SB_APPLETS_SWARM_LOGS_H
#define SB_APPLETS_SWARM_LOGS_H
#include "applets/lib/cli/cli.h"

extern const struct command logs_commands[], log_level_commands[];
#endif
