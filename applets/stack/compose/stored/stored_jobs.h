/* stored_jobs.h - describes a deployed job as an entry of `jobs`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_STORED_JOBS_H
#define SB_APPLETS_STACK_COMPOSE_STORED_STORED_JOBS_H
#include "applets/stack/compose/project/project.h"

struct tree;

/* If the service came from `jobs`, replaces the mode and the schedule labels in its description by
 * `triggers`. A job with later settings that `jobs` cannot express is still described as a
 * service. */
void stored_jobs_describe(const struct project *p, const struct declared_service *d,
			  struct tree *job);
#endif
