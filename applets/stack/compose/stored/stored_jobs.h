/* stored_jobs.h - describes a deployed job as an entry of `jobs`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_STORED_JOBS_H
#define SB_APPLETS_STACK_COMPOSE_STORED_STORED_JOBS_H
#include "applets/stack/compose/project/project.h"

struct tree;

/* If the service has come from `jobs`, moves its description from the file's `services` to that
 * section, with `triggers` in place of its mode and labels. A job that has got settings since which
 * `jobs` cannot express stays among the services. */
void stored_jobs_describe(const struct project *p, const struct declared_service *d,
			  struct tree *file);
#endif
