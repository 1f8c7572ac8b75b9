/* claims.h - decides which stack may use each host of the routes of all services. Pure.
 *
 * A route claims its hosts or their pattern; without a host, its ports and paths. Deploys are
 * numbered in "turns", and a service stores the turn in which its stack got each name. Services
 * outside stacks count as one stack. Where routes of two stacks overlap at a name, the later route
 *
 *   - stays as it is, if neither has had a turn yet (turn 0) and no label lets them share;
 *   - otherwise becomes a guest (lib/routes/guest_route.h), if they share or hosts are not
 *     exclusive;
 *   - otherwise loses the name. If that happens at its deploy, it waits for another deploy: while
 *     the owner is taken down and up again, no other stack must receive its requests.
 *
 * A route also inherits from the other routes whose requests it takes (claims_inheritance.h).
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_STATE_CLAIMS_H
#define SB_APPLETS_MANAGER_STATE_CLAIMS_H
#include "applets/manager/state/routing.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/route_cache.h"

/* a note is shown only during a deploy */
enum claims_weight { CLAIMS_NOTE, CLAIMS_NOTICE, CLAIMS_WARNING };

struct claims_finding {
	enum claims_weight weight;
	const char *text;
	int is_news; /* the deploy concerns one of the two services */
	struct claims_finding *next;
};

/* Ports of routes, each once. */
struct claims_ports {
	struct lb_listen *items;
	uint32_t count;
};

struct claimant {
	const char *id;
	struct labelled routes; /* all its routes, including those that lb leaves to Traefik */
	/* the routes that its labels ask for, before other stacks' claims change them */
	struct strings asked;
	/* the routes for the nodes, without those that are left to Traefik */
	struct strings served;
	struct claims_ports ports; /* the ports of `served` */
	/* each host or port that its routes claim, with the number of the deploy that got it */
	struct labels claims;
	struct claims_finding *findings;
	/* sentences about what its routes inherit from other services' routes */
	struct strings inherited;
	/* sentences about the restrictions that its routes lack now, and would inherit from other
	 * routes at its next deploy */
	struct strings lacking;
	int is_deployed;
	const struct service *service; /* private, as are the next two */
	const struct route_cache *cache;
	struct lb_route **parsed;
};

struct claims {
	struct claimant *items; /* by id */
	uint32_t count;
	/* the ports of all served routes, and of the deployed services' routes */
	struct claims_ports ports, deployed_ports;
};

/* A request that deploys the services whose claim_turn is claims_next_turn(before). */
struct claims_deploy {
	const struct state *before;
	const struct traefik_shared *shared; /* the shared definitions in `before` */
	const struct service *changed; /* replaces or adds the service with its id; may be NULL */
};

uint64_t claims_next_turn(const struct state *s);
/* Decides which stack may use each host and port of all services' routes, and returns the resulting
 * routes in `a`. The result outlives the state, but borrows from the cache. cache and deploy may be
 * NULL. */
const struct claims *claims_settle(struct arena *a, const struct state *s,
				   const struct traefik_shared *shared,
				   const struct route_cache *cache,
				   const struct claims_deploy *deploy);
/* Works like route_cache_parse, for one of the service's route texts. */
[[nodiscard]] int claims_parse_route(const struct claimant *by, const char *text,
				     struct lb_route **route);
/* Returns the routes and findings of the service with this id; an empty result if it has no labels
 * for routes. */
const struct claimant *claims_find(const struct claims *all, const char *id);
/* Returns true if the published port conflicts with one of `ports`. */
bool claims_has_port(const struct claims_ports *ports, const struct port_config *published);
/* Returns true if lb must leave the task's host-mode ports free. That also holds between two starts
 * of the task. */
bool claims_is_holding(const struct task *t);
#endif
