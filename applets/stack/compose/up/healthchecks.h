/* healthchecks.h - refuses health check settings and conditions that fail under Compose. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_HEALTHCHECKS_H
#define SB_APPLETS_STACK_COMPOSE_UP_HEALTHCHECKS_H
#include "applets/stack/compose/project/project.h"

/* Returns 0, or ERR_INVALID with msg if the service has start_interval without start_period. */
[[nodiscard]] int healthchecks_check_periods(const struct project *p,
					     const struct declared_service *d, struct errmsg *msg);
/* Checks a service that others await with service_healthy, once its image is known. Returns 0, or
 * ERR_INVALID with msg if it has no health check. With is_optional, which means that no dependent
 * requires it, it only warns. */
[[nodiscard]] int healthchecks_require(const struct project *p, const struct declared_service *d,
				       int is_optional, struct errmsg *msg);
#endif
