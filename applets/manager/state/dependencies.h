/* dependencies.h - the start order, for a node that must follow it without managers. Pure. */
#ifndef SB_APPLETS_MANAGER_STATE_DEPENDENCIES_H
#define SB_APPLETS_MANAGER_STATE_DEPENDENCIES_H
#include "applets/manager/state/state.h"

/* Returns task.dependencies for a task of the service, in `a`. Includes indirect dependencies,
 * because the node may lack the service in between, such as a completed migration. */
struct strings dependencies_of_task(const struct state *s, const struct service *service,
				    const struct task *t, struct arena *a);
/* Returns a number that changes with the task's dependencies; 0 if it has none. */
uint16_t dependencies_digest(const struct task *t);
#endif
