/* data_stop.h - decides whether a task must stop because its data is replaced or moved. Pure.
 *
 * This is the step "stop" of the sequence in swarm/volume/sequence.h, wherever the new data comes
 * from. A task stops for one of its own volumes (mounts/eviction.h), or for other data that is
 * restored together with them (backups/restore_holds.h).
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_DATA_STOP_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_DATA_STOP_H
#include "applets/manager/pass/service_pass.h"

struct data_stop {
	bool is_due; /* the task must end now */
	/* A user's command is the cause, so the service starts again, even with `restart: "no"`. */
	bool is_requested;
};

struct data_stop data_stop_find(struct service_pass *sc, const struct task *t);
#endif
