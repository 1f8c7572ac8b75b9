/* replica_volumes.h - keeps a service's replicas with their named volumes. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_REPLICA_VOLUMES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_REPLICA_VOLUMES_H
#include "applets/stack/compose/data/release_plan.h"

/* Gives the chosen services TOGETHER_LABEL. tasks: struct task, the project's newest. */
void replica_volumes_gather(const struct release_plan *r, const struct list *tasks);
#endif
