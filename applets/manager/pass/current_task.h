/* current_task.h - asks model/condition.h for the current tasks in the state. Pure.
 *
 * The tasks are borrowed from the state. Each call visits all tasks of the service.
 */
#ifndef SB_APPLETS_MANAGER_PASS_CURRENT_TASK_H
#define SB_APPLETS_MANAGER_PASS_CURRENT_TASK_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/condition.h"

/* Returns the slot of t, which needs only its service, slot and node. The slot may be empty. */
struct condition current_task_slot(const struct state *state, const struct task *t);
/* Returns the newest of the service's current tasks that fit, or NULL. A former task stands in for
 * a current task that does not fit, but a replacement never does. fits NULL: all do. */
const struct task *current_task_newest(const struct state *state, const char *service_id,
				       int (*fits)(const struct state *, const struct task *));
#endif
