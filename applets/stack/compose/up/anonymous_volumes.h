/* anonymous_volumes.h - keeps the data in volumes without a name. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_ANONYMOUS_VOLUMES_H
#define SB_APPLETS_STACK_COMPOSE_UP_ANONYMOUS_VOLUMES_H
#include "applets/stack/compose/project/project.h"

/* Names the chosen services' anonymous volumes. They keep their earlier names unless `renews`. */
void anonymous_volumes_name(struct project *p, const struct host *host,
			    const struct json *containers, int renews);
#endif
