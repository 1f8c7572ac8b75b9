/* swarm.h - the commands `swarmbox swarm ...` and `leave`. Pure. */
#ifndef SB_APPLETS_SWARM_SWARM_H
#define SB_APPLETS_SWARM_SWARM_H
#include "applets/lib/cli/cli.h"

/* Text printed with an unlock key: a printf format for the key's length and text. */
#define SWARM_UNLOCK_HELP "To unlock a swarm manager after it restarts, run the `swarmbox swarm " \
	"unlock`\ncommand and provide the following key:\n\n    %.*s\n\nRemember to store this " \
	"key in a password manager, since without it you\nwill not be able to restart the " \
	"manager.\n"

/* Keeps the swarm's level from rising (model/level.h). Errors as cli_call. */
int swarm_hold_level(struct cli *cli, struct errmsg *msg);

extern const struct command swarm_commands[], swarm_leave_commands[];
#endif
