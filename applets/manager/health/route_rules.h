/* route_rules.h - the rules of `health` about routes. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_ROUTE_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_ROUTE_RULES_H
#include "applets/manager/health/volume_rules.h"

/* Returns the ids of the services that run Traefik, in a. */
struct strings route_rules_list_traefiks(struct arena *a, const struct state *state);
/* Finds the service's routes that lack a host, a port, a secret or an access rule. */
void route_rules_judge_service(struct call *c, const struct volume_rules *r,
			       const struct service *s, const struct strings *traefiks);
/* Finds the routes that answer with errors, and traffic that crosses the hosts in clear text.
 * Sets *object to the id of each problem's service, or of the swarm, before r gets that problem. */
void route_rules_judge_swarm(struct call *c, const struct volume_rules *r, const char **object);
#endif
