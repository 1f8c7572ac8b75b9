/* proxy_variables.h - passes the user's proxies on to containers, as Compose does. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_PROXY_VARIABLES_H
#define SB_APPLETS_STACK_COMPOSE_UP_PROXY_VARIABLES_H
#include "applets/stack/compose/project/project.h"

/* Adds the proxies that docker's config.json names to each service's environment. */
void proxy_variables_apply(struct project *p);
#endif
