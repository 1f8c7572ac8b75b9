/* swaps.h - finds a service that has swapped a saved volume for another since the backup. Pure.
 *
 * A restore would set the stack's other data back, while that service keeps its current data. A
 * mount that was only added is not a swap. Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_SWAPS_H
#define SB_APPLETS_MANAGER_BACKUPS_SWAPS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

/* Returns the current mounts of the stack's services, as "SERVICE:TARGET" -> volume
 * (data_writers_mounts), for a backup run's record. */
struct labels swaps_mounts(struct arena *a, const struct state *state, const char *stack);
/* Returns true if `all`, a result of swaps_mounts, has the volume or folder. */
bool swaps_has_volume(const struct labels *all, const char *name);

/* A restore of a stack into itself. */
struct swaps_restore {
	const char *stack;
	const struct offsite_run *run;
	struct list requests; /* struct restore_request */
	struct strings emptied; /* the volumes that a dump fills */
};

/* Returns 0, or ERR_INVALID if a service has swapped a saved volume for another. msg then names
 * both volumes, and the rollback that undoes the swap. */
[[nodiscard]] int swaps_check(struct arena *a, const struct state *state,
			      const struct swaps_restore *restore, struct errmsg *msg);
#endif
