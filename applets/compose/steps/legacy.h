/* legacy.h - the constraints with which `up` keeps a service on its host below AFFINITY_LEVEL.
 * Pure. */
#ifndef SB_COMPOSE_STEPS_LEGACY_H
#define SB_COMPOSE_STEPS_LEGACY_H
#include "applets/compose/private.h"

/* After lans_prepare: ties each member in a network of the host, and each single replica with
 * `host-gateway`, unless the file places it. tasks: those before the deploy. */
void legacy_tie_members(struct project *p, const struct host *host, const struct list *tasks);
/* Leaves an unchanged job its tie at any level: without it, the job would run again. */
void legacy_keep_jobs_tie(struct cli *cli, struct member *m, const struct host *host);
#endif
