/* detached.h - lets a service take over from a daemon that runs in the background. I/O.
 *
 * `init`, `join` and `manager --foreground=false` start such a daemon. It locks (file_hold) the
 * file `background` in the runtime folder. The file contains the daemon's data folder, a NUL, and
 * its options.
 *
 * Only a service takes over, and only from a background daemon, so two daemons never keep stopping
 * each other. Different versions of swarmbox share the file and the variable SWARMBOX_STARTED_BY,
 * so do not change either.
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
	const char *options; /* in the format of start_options_text */
};

/* Writes and locks the file `background`, if c->background_options is set. Call it once this
 * process owns the API's socket. A failure is only logged, because the node works without the
 * file. */
void detached_mark(const struct daemon_config *c);
/* Returns the background daemon that uses the runtime folder run_dir, with its texts in a. The
 * background daemon itself must not call this function, which would release its lock. */
struct detached detached_find(struct arena *a, const char *run_dir);
/* Returns true if an init system has started this process as a service. */
bool detached_is_service(void);
/* If an init system has started this process, stops the background daemon as for a restart, waits
 * until it has exited, and sets c->has_taken_over. Returns ERR_IN_USE if the background daemon has
 * another data folder, or serves an address that this process does not. Other errors are ERR_DENIED
 * and ERR_TIMEOUT. Each error sets msg. */
[[nodiscard]] int detached_take_over(struct daemon_config *c, struct arena *a, struct errmsg *msg);
#endif
