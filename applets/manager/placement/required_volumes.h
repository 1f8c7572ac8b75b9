/* required_volumes.h - keeps a task where a volume exists that its mount cannot create. Pure.
 *
 * On any other node, the engine would create a plain and empty volume of that name. This concerns
 * a compose file's external volumes, and volumes such as NFS whose mount names no driver. A task
 * that is bound to the volume follows its home instead (volumes/bound.h).
 */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_REQUIRED_VOLUMES_H
#define SB_APPLETS_MANAGER_PLACEMENT_REQUIRED_VOLUMES_H
#include "applets/manager/placement/placing.h"

/* Returns 1 if a task may run only where this volume exists. a: scratch memory. */
int required_volumes_is_needed(struct arena *a, const struct state *s, const struct volume *v);
/* Returns why each node of p cannot take the task, for placing_narrow; in the pass's arena. NULL:
 * any node can. of_slot: 1 judges by the volumes of the task's slot, 0 by its other volumes. */
const struct unfitness *required_volumes_rate(const struct placing *p, const struct task *t,
					      int of_slot);
#endif
