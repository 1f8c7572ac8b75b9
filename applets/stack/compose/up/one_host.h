/* one_host.h - checks what a compose file expects of a single host, and a swarm may lack. Pure.
 *
 * Results and errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_ONE_HOST_H
#define SB_APPLETS_STACK_COMPOSE_UP_ONE_HOST_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Warns of chosen services that expect the engine's bridge, and get the ingress network. */
void one_host_warn_of_bridge(const struct project *p);
/* Warns of routes whose port a chosen service newly publishes, and asks the user, except in a dry
 * run. Returns 0, or an error with msg, also if the user does not confirm. one_off is the service
 * of `run`, or NULL. *routes receives the value for struct stack_deploy. */
[[nodiscard]] int one_host_confirm_routes(const struct project *p, const struct up_options *o,
					  const struct declared_service *one_off,
					  const char **routes, struct errmsg *msg);
/* Once the tasks have their nodes: warns of services that a Traefik does not see. */
void one_host_warn_of_traefik(const struct project *p, const struct host *host);
/* Returns ERR_LIMIT if the nodes lack room for the new services' reservations, which Compose does
 * not add up. If that is uncertain, it only warns. */
[[nodiscard]] int one_host_check_reservations(const struct project *p, const struct host *host,
					      struct errmsg *msg);
#endif
