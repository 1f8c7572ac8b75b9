/* service_groups.h - services of a project that run together (model/share.h). Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_SERVICE_GROUPS_H
#define SB_APPLETS_STACK_COMPOSE_UP_SERVICE_GROUPS_H
#include "applets/stack/compose/project/project.h"

/* Gives the other services of d's group the replicas that --scale has given d; 0 only its
 * guests. */
void service_groups_scale(struct project *p, const struct declared_service *d);
/* After project_read_swarm: replaces the names of other projects' containers in the chosen
 * services' labels by the names of their services. ERR_NOT_FOUND with msg: the swarm has no such
 * service. */
[[nodiscard]] int service_groups_find_outside(struct project *p, struct errmsg *msg);
/* Returns 1 if the service gets a mount at this absolute path through `volumes_from`. */
int service_groups_inherits(const struct project *p, const struct declared_service *d,
			    const char *target);
#endif
