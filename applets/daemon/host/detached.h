/* detached.h - lets a service take over from a daemon that runs in the background. I/O.
 *
 * `init`, `join` and `manager --foreground=false` start such a daemon. It holds (file_hold) the
 * file `background` in the runtime folder, which has its data folder, a NUL, and its options.
 *
 * Only a service takes over, and only from such a daemon. So no two daemons end each other in turn.
 * Two versions share the file and the variable SWARMBOX_STARTED_BY: keep them.
 */
#ifndef SB_APPLETS_DAEMON_HOST_DETACHED_H
#define SB_APPLETS_DAEMON_HOST_DETACHED_H
#include <sys/types.h>
#include "applets/daemon/host/config.h"

/* The scripts of OpenRC and procd set this variable to "service". */
#define DETACHED_STARTED_BY "SWARMBOX_STARTED_BY"

struct detached {
	pid_t pid; /* 0: no such daemon runs, and the texts are NULL */
	const char *data_dir; /* absolute */
	const char *options; /* as of start_options_text */
};

/* Marks this process, if c->background_options is set. Call it once the API's socket is ours. Only
 * logs an error: the node works without the mark. */
void detached_mark(const struct daemon_config *c);
/* Returns the daemon that has this runtime folder, in a. That daemon itself must not call this
 * function, which would release its lock. */
struct detached detached_find(struct arena *a, const char *run_dir);
/* Returns true if an init system has started this process as a service. */
bool detached_is_service(void);
/* If this process is a service, stops that daemon as for a restart, waits for its end, and sets
 * c->has_taken_over. With msg: ERR_IN_USE (it has another data folder, or serves an address that
 * this process lacks), ERR_DENIED, ERR_TIMEOUT. */
[[nodiscard]] int detached_take_over(struct daemon_config *c, struct arena *a, struct errmsg *msg);
#endif
