/* stack.h - the commands of `swarmbox stack`. Pure.
 *
 *	stack.c		deploy rm ls ps services: tables and requests
 *	plan.c		computes the requests to the API
 *	send.c		sends them as one change
 *	changes.c	what `diff` prints; config.c: what `config` prints
 *	merge.c		makes one tree of several files; extend.c: include, extends
 *	load.c		compose files: tables, messages; each section has its own file
 *	import.c	`swarmbox import-swarm`; unload.c: converts its services to compose files
 */
#ifndef SB_STACK_STACK_H
#define SB_STACK_STACK_H
#include "applets/cli/cli.h"

enum {
	STACK_GONE_MS = 60000,	/* for `rm`: how long to wait for tasks to end; grace periods are 10
				 * s */
	STACK_SILENT_MS = 2000,	/* for `rm`: then it says what it waits for */
	STACK_POLL_MS = 100,
};

extern const struct command stack_commands[];
#endif
