/* current_task.h - asks model/condition.h for the current tasks in the state. Pure.
 *
 * The tasks are borrowed from the state. Each call visits all tasks of the service.
 */
#ifndef SB_APPLETS_MANAGER_PASS_CURRENT_TASK_H
#define SB_APPLETS_MANAGER_PASS_CURRENT_TASK_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/condition.h"

/* Returns the condition of the replica (slot) that t belongs to, which may have no tasks. Only t's
 * service, slot and node must be set. */
struct condition current_task_slot(const struct state *state, const struct task *t);
/* Returns the newest of the service's current tasks for which `fits` is true, or NULL. If a current
 * task does not fit, an earlier task may be returned instead, but never a replacement. If fits is
 * NULL, all tasks fit. */
const struct task *current_task_newest(const struct state *state, const char *service_id,
				       bool (*fits)(const struct state *, const struct task *));
#endif
