/* degraded.h - records since when each service has lacked working replicas. Pure.
 *
 * The state does not store this time, because tasks are replaced and specs change. Each manager
 * records it while applying the log, so a new leader knows it, too.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_DEGRADED_H
#define SB_APPLETS_MANAGER_HEALTH_DEGRADED_H
#include "applets/manager/state/state.h"

/* Records whether the services that a change concerns now lack replicas, and since when. `all` is
 * keyed by service id; free it with its values. absent_ns points to the time since which the
 * changed task's node has been silent, or is NULL. */
void degraded_note(struct map *all, const struct state *state, const struct change *change,
		   const int64_t *absent_ns);
/* Starts again from the state of a snapshot. A service that lacks replicas there is treated as
 * having lacked them since its creation, so that a manager's restart does not end an alert. */
void degraded_restart(struct map *all, const struct state *state);
/* Returns since when the service has lacked replicas, in the swarm's time. The service must lack
 * replicas now. */
int64_t degraded_since(const struct map *all, const struct service *s);
#endif
