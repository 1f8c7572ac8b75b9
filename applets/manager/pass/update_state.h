/* update_state.h - how far a service's rolling update has come. Pure. */
#ifndef SB_APPLETS_MANAGER_PASS_UPDATE_STATE_H
#define SB_APPLETS_MANAGER_PASS_UPDATE_STATE_H
#include "applets/lib/model/service.h"

/* Returns UPDATE_NONE for a service without an update's status. */
static inline enum update_state update_state_of(const struct service *s)
{
	return s->update_status ? (enum update_state)s->update_status->state : UPDATE_NONE;
}

/* Returns true while the updater replaces or watches tasks, in an update or in its rollback. */
static inline bool update_state_is_running(const struct service *s)
{
	return update_state_of(s) == UPDATE_UPDATING ||
	       update_state_of(s) == UPDATE_ROLLBACK_STARTED;
}

/* Returns true if a failure has stopped an update or its rollback. */
static inline bool update_state_is_paused(const struct service *s)
{
	return update_state_of(s) == UPDATE_PAUSED || update_state_of(s) == UPDATE_ROLLBACK_PAUSED;
}
#endif
