/* import.h - `swarmbox import-swarm`: stack files and a plan from Docker's swarm mode. Pure.
 *
 * The command only reads from the engine. In its folder it writes STACK.yml for each stack,
 * NAME.config for each config, and plan.sh. The plan creates all networks, secrets and configs; the
 * stack files call them external, so stacks that share them need no order.
 */
#ifndef SB_STACK_IMPORT_H
#define SB_STACK_IMPORT_H
#include "applets/lib/cli/cli.h"

/* In cli->edge. */
struct import_edge {
	/* Writes a new file that only its owner can read, and creates its folder. 0, ERR_EXISTS,
	 * or an error of io/file.h with msg. */
	int (*write)(const char *folder, const char *path, struct slice content,
		     struct errmsg *msg);
};

extern const struct command import_commands[];
int import_main(int argc, char **argv);
#endif
