/* checkups.h - refuses health checks, and waits for them, that fail under Compose. Pure. */
#ifndef SB_COMPOSE_STEPS_CHECKUPS_H
#define SB_COMPOSE_STEPS_CHECKUPS_H
#include "applets/stack/compose/private.h"

/* Returns 0, or ERR_INVALID with msg if the member has start_interval without start_period. */
int checkups_check_periods(const struct project *p, const struct member *m, struct errmsg *msg);
/* For a member that others await with service_healthy, once its image is known. Returns 0, or
 * ERR_INVALID with msg if it has no health check. If all of them call it optional, only warns. */
int checkups_require(const struct project *p, const struct member *m, int is_optional,
		     struct errmsg *msg);
#endif
