/* upgrade.h - `swarmbox upgrade`: brings a new version to the nodes, one after the other. Pure. */
#ifndef SB_APPLETS_SWARM_UPGRADE_H
#define SB_APPLETS_SWARM_UPGRADE_H
#include "applets/lib/cli/option.h"

extern const struct command upgrade_commands[];
#endif
