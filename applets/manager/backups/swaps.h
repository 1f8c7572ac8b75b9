/* swaps.h - finds a service that has swapped a saved volume for another since the backup. Pure.
 *
 * A restore would set the stack's other data back, while that service keeps its current data. A
 * mount that was only added is not a swap. Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_SWAPS_H
#define SB_APPLETS_MANAGER_BACKUPS_SWAPS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

/* Returns the present data_writers_mounts of the stack's services, for a run's record. */
struct labels swaps_mounts(struct arena *a, const struct state *state, const char *stack);
/* Returns true if such a list of mounts has the volume or folder. */
bool swaps_has_volume(const struct labels *all, const char *name);

/* A restore of a stack into itself. */
struct swaps_restore {
	const char *stack;
	const struct offsite_run *run;
	struct list requests; /* struct restore_request */
	struct strings emptied; /* the volumes that a dump fills */
};

/* Returns 0, or ERR_INVALID with a msg that names a swap and the rollback that undoes it. */
[[nodiscard]] int swaps_check(struct arena *a, const struct state *state,
			      const struct swaps_restore *restore, struct errmsg *msg);
#endif
