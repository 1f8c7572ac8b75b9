/* degraded.h - since when each service has lacked working replicas. Pure.
 *
 * The state forgets that: tasks are replaced, and specs change. Each manager notes it as it applies
 * the log, so a new leader knows it, too.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_DEGRADED_H
#define SB_APPLETS_MANAGER_HEALTH_DEGRADED_H
#include "applets/manager/state/state.h"

/* Observes a change. all: by the services' ids; free it with its values. absent_ns: since
 * when the node of a changed task has been silent, or NULL. */
void degraded_note(struct map *all, const struct state *state, const struct change *change,
		   const int64_t *absent_ns);
/* Begins with the state of a snapshot. A service that lacks replicas there has always lacked them:
 * a manager's restart must not end an alert. */
void degraded_restart(struct map *all, const struct state *state);
/* Returns that time for a service that lacks replicas now, in the swarm's ns. */
int64_t degraded_since(const struct map *all, const struct service *s);
#endif
