/* renamed_project.h - keeps a project from running under two names on the same data. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_RENAMED_PROJECT_H
#define SB_APPLETS_STACK_COMPOSE_UP_RENAMED_PROJECT_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns ERR_IN_USE if the project still runs under a former name, on data that a chosen service
 * would write to. `created` lists the folders that this `up` creates. */
[[nodiscard]] int renamed_project_check(const struct release_plan *r, const struct strings *created,
					struct errmsg *msg);
#endif
