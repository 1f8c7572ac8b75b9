/* own_problems.h - gathers the problems of the daemon, its helpers and its tries of other nodes
 * (model/problem.h), and ends a helper that hangs. I/O. */
#ifndef SB_APPLETS_DAEMON_METRICS_OWN_PROBLEMS_H
#define SB_APPLETS_DAEMON_METRICS_OWN_PROBLEMS_H
#include "applets/daemon/network/tries.h"

struct daemon;

enum { WATCHED_HELPERS = 4 };

/* Zeroed at first. */
struct own_problems {
	struct problems all; /* for worker_config */
	struct tries tries; /* private, as the following */
	struct helper_pulse {
		uint64_t beats;
		uint32_t missed;
	} pulses[WATCHED_HELPERS];
};

/* Call it every SESSION_LOAD_MS. */
void own_problems_gather(struct daemon *d);
void own_problems_done(struct daemon *d);
#endif
