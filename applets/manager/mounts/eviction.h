/* eviction.h - decides when a task must stop because of its data, and when it must not yet. Pure.
 *
 * The orchestrator calls these functions for each task that has a node. `a` is scratch memory.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_EVICTION_H
#define SB_APPLETS_MANAGER_MOUNTS_EVICTION_H
#include "applets/manager/state/state.h"

/* Returns true if the task must stop because one of its volumes is being replaced or moved, or
 * because the data on its node is no longer valid. */
bool eviction_is_required(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if a user is moving one of the task's volumes, or replacing its content. */
bool eviction_is_requested(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if the task's data should move with it from a drained node, but the target node is
 * not ready. Stopping the task now might leave it without a node. */
bool eviction_awaits_target(struct arena *a, const struct state *s, const struct task *t);
#endif
