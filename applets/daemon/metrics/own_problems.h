/* own_problems.h - gathers the problems of the daemon, its helpers and its probes of other nodes
 * (model/problem.h), and ends a helper that hangs. I/O. */
#ifndef SB_APPLETS_DAEMON_METRICS_OWN_PROBLEMS_H
#define SB_APPLETS_DAEMON_METRICS_OWN_PROBLEMS_H
#include "applets/daemon/network/diversion.h"
#include "applets/daemon/network/prober.h"

enum { WATCHED_HELPERS = 4 };

struct own_problems {
	struct loop *loop;
	struct problems *problems;
	struct working *working;
	struct helpers *helpers;
	struct problems all; /* all problems; worker_config refers to this field and the next */
	const char *encryption_obstacle;
	struct prober prober; /* private, as the following */
	struct diversion diversion;
	bool has_checked_tunnel;
	struct helper_pulse {
		uint64_t beats;
		uint32_t missed;
	} pulses[WATCHED_HELPERS];
};

/* Gathers the problems. Call it every SESSION_LOAD_MS. is_alone means that no leader answers.
 * Failed network probes are not reported then, because they would blame a firewall for the lost
 * connection or for an outdated routing table. */
void own_problems_gather(struct own_problems *own, bool is_alone);
void own_problems_done(struct own_problems *own);
#endif
