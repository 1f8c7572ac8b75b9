/* waiting.h - the one loop in which commands wait for the swarm. Pure.
 *
 * A command only watches. When it gives up, the managers go on as they would have without it.
 */
#ifndef SB_APPLETS_CLI_WAITING_H
#define SB_APPLETS_CLI_WAITING_H
#include "applets/lib/cli/cli.h"

enum {
	WAITING_PAUSE_FIRST_MS = 10, /* short, so that a command ends as soon as its service runs */
	WAITING_PAUSE_MAX_MS = 200, /* as in docker */
	WAITING_STALL_MS = 60000, /* commands give up after so long without progress */
};

struct waiting_loop {
	struct cli *cli;
	/* Polls the swarm. Returns 1 when the waiting is over, 0 to poll again, or an error with
	 * msg. The arena is emptied before each call. */
	int (*look)(void *context, struct arena *a, struct errmsg *msg);
	void *context;
	int is_eager; /* polls more often during the first seconds */
	int outlasts_elections; /* ignores ERR_UNAVAILABLE for WAITING_STALL_MS */
	uint64_t limit_ms; /* gives up after this time, or never if 0 */
	/* the pause between two polls; if 0, it grows up to WAITING_PAUSE_MAX_MS */
	uint64_t pause_ms;
	/* the number of tasks that one poll reads; with many, an eager loop pauses longer */
	uint32_t task_count;
};

/* Calls w->look until it is done. Returns 1 when the waiting is over, 0 after Ctrl-C or the time
 * limit, or the error that w->look has returned. */
[[nodiscard]] int waiting_run(const struct waiting_loop *w, struct errmsg *msg);
#endif
