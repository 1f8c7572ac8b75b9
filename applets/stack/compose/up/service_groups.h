/* service_groups.h - handles services that run together: a service and its sidecars. Pure.
 *
 * model/share.h describes these groups. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_SERVICE_GROUPS_H
#define SB_APPLETS_STACK_COMPOSE_UP_SERVICE_GROUPS_H
#include "applets/stack/compose/project/project.h"

/* Gives the other services of d's group the replicas that --scale has given d. Scaling to 0 affects
 * only d's sidecars. */
void service_groups_scale(struct project *p, const struct declared_service *d);
/* In the chosen services' labels, replaces the names of other projects' containers by the names of
 * their services. Call it after project_read_swarm. Returns ERR_NOT_FOUND with msg if the swarm has
 * no such service. */
[[nodiscard]] int service_groups_find_outside(struct project *p, struct errmsg *msg);
/* Returns true if the service gets a mount at this absolute path through `volumes_from`. */
bool service_groups_inherits(const struct project *p, const struct declared_service *d,
			     const char *target);
#endif
