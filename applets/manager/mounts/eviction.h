/* eviction.h - when a task must stop for the sake of its data, and when it must not yet. Pure.
 *
 * The orchestrator asks for each task that has a node. `a` is scratch memory.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_EVICTION_H
#define SB_APPLETS_MANAGER_MOUNTS_EVICTION_H
#include "applets/manager/state/state.h"

/* Returns true if the task must stop for one of its volumes: that is replaced or moves, or its
 * node's data no longer counts. */
bool eviction_is_required(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if a user is moving one of the task's volumes, or giving it other content. */
bool eviction_is_requested(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if the task's data should follow it from a drained node, and the target is not ready
 * for that. To stop the task now might leave it without a node. */
bool eviction_awaits_target(struct arena *a, const struct state *s, const struct task *t);
#endif
