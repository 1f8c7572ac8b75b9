/* loaded_state.h - runs the migrations on a state that was loaded from a backup. Pure.
 *
 * A recovery and a stack's restore read such a state without a leader. So they first run the
 * migrations that a leader would run, and then need to know only the current format.
 */
#ifndef SB_APPLETS_MANAGER_MIGRATE_LOADED_STATE_H
#define SB_APPLETS_MANAGER_MIGRATE_LOADED_STATE_H
#include "applets/manager/state/state.h"

/* Runs all migrations on s. Their changes do not advance the state's Raft index, and a lower level
 * rises to LEVEL_OLDEST, even with --hold-level. Returns 0, or ERR_INVALID with msg. */
[[nodiscard]] int loaded_state_migrate(struct state *s, struct errmsg *msg);
#endif
