/* replica_volumes.h - keeps a service's replicas with their named volumes. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_REPLICA_VOLUMES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_REPLICA_VOLUMES_H
#include "applets/stack/compose/data/release_plan.h"

/* Sets TOGETHER_LABEL on the services to deploy, which keeps their replicas on the node of their
 * named volumes. `tasks` lists the project's newest struct task. */
void replica_volumes_gather(const struct release_plan *r, const struct list *tasks);
#endif
