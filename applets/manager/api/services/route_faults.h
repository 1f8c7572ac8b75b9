/* route_faults.h - explains why the load balancer (lb) cannot serve a route. Pure.
 *
 * A deploy's warnings, `health` and a release's rollout status use this module. model/condition.h
 * decides whether the tasks answer, and state/claims.h which routes a service gets at all. A
 * route's keys are strings that identify the route from one release to the next.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_ROUTE_FAULTS_H
#define SB_APPLETS_MANAGER_API_SERVICES_ROUTE_FAULTS_H
#include "applets/manager/dispatch/route_records.h"
#include "applets/manager/state/claims.h"

/* Returns the names of the secrets that the route needs and lb does not get, each with the reason;
 * in a. With trusts_orders, omits the certificates that the leader will order. */
struct labels route_faults_of_secrets(struct arena *a, const struct state *s,
				      struct lb_route *route, int trusts_orders);
/* Returns why lb can listen at that port on no node, in a; or NULL. Ports in host mode are
 * considered only with counts_tasks. */
const char *route_faults_of_port(struct arena *a, const struct state *s, struct lb_listen at,
				 int counts_tasks);
/* Returns `keys` plus the keys (identifying strings) of the stack's routes that work now, in a.
 * known: the leader's cached routes, or NULL. */
struct strings route_faults_add_working(struct arena *a, const struct state *s,
					const struct route_records *known, const char *stack,
					struct strings keys);
/* Looks for a route with one of these keys that the stack's labels still ask for, but that works on
 * no node. Returns a sentence about it in a, or NULL if there is no such route. */
const char *route_faults_find_ended(struct arena *a, const struct state *s,
				    const struct route_records *known, const char *stack,
				    const struct strings *keys);
#endif
