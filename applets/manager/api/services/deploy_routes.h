/* deploy_routes.h - what a deploy does to the routes that labels define, and its warnings. Pure.
 *
 * Only a deploy may open a route or a port; an upgrade of swarmbox must not. So a deploy sets flags
 * on the service, and the load balancer (lb) and the nodes enable a feature only with its flag:
 * has_traefik_routes, has_joined_labels, has_near_auth, has_new_nodes and may_reverse_copies
 * (model/service.h).
 *
 * Only a deploy may close access, too. The flags for that are inherits_guards and is_confined.
 * is_confined also makes a service's routes inherit access rules from each other.
 *
 * A service's claims are the hosts and ports that its routes reserve (state/claims.h). A batch is
 * several API requests that are applied as one change.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_DEPLOY_ROUTES_H
#define SB_APPLETS_MANAGER_API_SERVICES_DEPLOY_ROUTES_H
#include "applets/manager/api/private.h"

struct draft;
struct payload_spec;

/* Sets the flags of a service that a request creates or updates, unless the request only scales it.
 * Outside a batch, adds the warnings. stored: the service before the request, or NULL. Returns 0,
 * or -1 after replying with an error. */
[[nodiscard]] int deploy_routes_of_service(struct call *c, const struct service *stored,
					   struct service *service);
/* Returns the value of excused_ports for a service that gets this spec: the ports at which all
 * ready tasks of `before` already refuse connections. before: the service before the change, or
 * NULL for a new service. */
const char *deploy_routes_excused_ports(const struct call *c, const struct service *before,
					const struct service_spec *spec);
/* For a service that is rolled back to its previous spec, records which hosts and ports its routes
 * reserve, and lets those routes inherit access rules. */
void deploy_routes_of_rollback(struct call *c, struct service *service);
/* Records in the batch's draft state which hosts and ports the routes of its services reserve, and
 * adds the warnings. Returns 0, or -1 after replying with an error. */
[[nodiscard]] int deploy_routes_of_batch(struct call *c, struct draft *draft);
/* Returns 0; or -1 after replying with an error, if another service has the host or port of one of
 * the batch's routes, or the batch publishes a route's port. */
[[nodiscard]] int deploy_routes_require_free(struct call *c, const struct draft *draft);
/* Checks Traefik's files and the default error page, before a request changes the swarm's spec or
 * gives a config new data. Pass either `swarm` or `config`, and NULL for the other. Returns 0 and
 * adds warnings, or -1 after replying with an error. */
[[nodiscard]] int deploy_routes_check_configs(struct call *c, const struct cluster_spec *swarm,
					      const struct payload_spec *config);
/* Keeps the stored choice about Traefik's labels if the request's spec of the swarm makes no
 * choice. If lb begins to serve these labels, adds the warnings that earlier deploys have
 * omitted. */
void deploy_routes_choose_traefik(struct call *c, struct cluster_spec *swarm);
/* Returns the leader's records of the routes, or NULL on another manager. */
const struct route_records *deploy_routes_records(const struct api_context *context);
/* Returns the Traefik definitions, such as middlewares, that all services share (routing_shared).
 * The result is cached in the call. */
const struct traefik_shared *deploy_routes_shared(struct call *c);
/* Returns which service gets which host and port for its routes (claims_settle), cached in the
 * call. A leader has usually computed this already, to send the routes to the nodes. */
const struct claims *deploy_routes_claims(struct call *c);
/* Copies stored_routers from the stored spec to the request's, if labels and ports are
 * unchanged. */
void deploy_routes_keep_routers(const struct service_spec *stored, struct service_spec *spec);
/* Returns true if the specs differ, but only in their numbers of replicas. */
bool deploy_routes_is_only_scaled(const struct service_spec *before,
				  const struct service_spec *after);
#endif
