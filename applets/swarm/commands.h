/* commands.h - the commands that have one file each; the others have a folder. Pure. */
#ifndef SB_APPLETS_SWARM_COMMANDS_H
#define SB_APPLETS_SWARM_COMMANDS_H
#include "applets/lib/cli/cli.h"

/* audit.c, events.c and top.c show what has happened in the swarm, and what happens now. */
extern const struct command audit_commands[], events_commands[], top_commands[];
/* info.c shows this node's role, engine and swarm. */
extern const struct command swarm_info_commands[];
/* logs.c shows and controls the log of this node's daemon. */
extern const struct command logs_commands[], log_level_commands[];
/* upgrade.c brings a new version to the nodes, one after the other. */
extern const struct command upgrade_commands[];
#endif
