/* deploy_routes.h - what a deploy does to the routes from labels, and says about them. Pure.
 *
 * Only a deploy may open a route or a port, and an upgrade must not. So a deploy sets marks on the
 * service, without which lb and the nodes do less: has_traefik_routes, has_joined_labels,
 * has_near_auth, has_new_nodes and may_reverse_copies (model/service.h). Likewise, only a deploy
 * may close something, by the marks is_confined, which also makes a service's routes inherit from
 * each other, and inherits_guards.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_DEPLOY_ROUTES_H
#define SB_APPLETS_MANAGER_API_SERVICES_DEPLOY_ROUTES_H
#include "applets/manager/api/private.h"

struct draft;
struct payload_spec;

/* Marks a service that a request creates or updates, unless the request only scales it. Outside a
 * batch, adds the warnings. stored: the service before the request, or NULL. Returns 0, or -1 after
 * replying with an error. */
[[nodiscard]] int deploy_routes_of_service(struct call *c, const struct service *stored,
					   struct service *service);
/* Returns the excused_ports of a service that gets this spec: the ports that all ready tasks of
 * `before` refuse. before: NULL for a new service. */
const char *deploy_routes_excused_ports(const struct call *c, const struct service *before,
					const struct service_spec *spec);
/* Notes the claims of a service that returns to its previous spec, and lets its routes inherit. */
void deploy_routes_of_rollback(struct call *c, struct service *service);
/* Notes the claims of a batch's services in its draft, and adds the warnings. Returns 0, or -1
 * after replying with an error. */
[[nodiscard]] int deploy_routes_of_batch(struct call *c, struct draft *draft);
/* Returns 0; or -1 after replying with an error, if another service has the host or port of one of
 * the batch's routes, or the batch publishes a route's port. */
[[nodiscard]] int deploy_routes_require_free(struct call *c, const struct draft *draft);
/* Checks Traefik's files and the default error page, before a request changes the swarm's spec or
 * gives a config new data; the other pointer is NULL. Returns 0 and adds warnings, or -1 after
 * replying with an error. */
[[nodiscard]] int deploy_routes_check_configs(struct call *c, const struct cluster_spec *swarm,
					      const struct payload_spec *config);
/* Completes a request's spec of the swarm: its choice about Traefik's labels stays unless it has
 * another. If lb begins to serve them, adds the warnings that the deploys have omitted. */
void deploy_routes_choose_traefik(struct call *c, struct cluster_spec *swarm);
/* Returns what the leader knows of the routes; NULL on another manager. */
const struct route_records *deploy_routes_records(const struct api_context *turn);
/* Returns routing_shared of the call's state, which the call keeps. */
const struct traefik_shared *deploy_routes_shared(struct call *c);
/* Likewise claims_settle. A leader mostly has them already, for the nodes. */
const struct claims *deploy_routes_claims(struct call *c);
/* Gives a request's spec the stored_routers of the stored one, if labels and ports stay. */
void deploy_routes_keep_routers(const struct service_spec *stored, struct service_spec *spec);
/* Returns 1 if the specs differ, but only in their numbers of replicas. */
int deploy_routes_is_only_scaled(const struct service_spec *before,
				 const struct service_spec *after);
#endif
