/* claims.h - the routes of all services, as far as their stacks may have their hosts. Pure.
 *
 * A route claims its hosts or their pattern; else its ports and paths. Deploys are numbered in
 * turns, and a service stores the turn in which its stack got each name. Services outside stacks
 * count as one stack. Where routes of two stacks overlap at a name, the later one
 *
 *   - stays as it is, if neither has had a turn yet (turn 0) and no label lets them share;
 *   - else is a guest (lib/routes/guest_route.h), if they share or hosts are not exclusive;
 *   - else loses the name. If that happens at its deploy, it waits for another deploy: while the
 *     owner is taken down and up again, no other stack must get its requests.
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

enum claims_weight { CLAIMS_NOTE, CLAIMS_NOTICE, CLAIMS_WARNING }; /* a note is only for a deploy */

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
	struct labelled routes; /* also those that lb leaves to Traefik */
	struct strings asked; /* the texts of its labels, before other stacks' claims change them */
	struct strings served; /* the texts without those, for the nodes */
	struct claims_ports ports; /* of `served` */
	struct labels claims; /* for the service to store */
	struct claims_finding *findings;
	struct strings inherited; /* sentences about what other services' routes do to its own */
	struct strings lacking; /* sentences about what they would inherit after a deploy */
	int is_deployed;
	const struct service *service; /* private, as are the next two */
	const struct route_cache *cache;
	struct lb_route **parsed;
};

struct claims {
	struct claimant *items; /* by id */
	uint32_t count;
	struct claims_ports ports, deployed_ports; /* of all served routes, and of the deployed */
};

/* A request that deploys the services whose claim_turn is claims_next_turn(before). */
struct claims_deploy {
	const struct state *before;
	const struct traefik_shared *shared; /* of `before` */
	const struct service *changed; /* replaces or adds the service with its id; may be NULL */
};

uint64_t claims_next_turn(const struct state *s);
/* Returns the routes, in a; they outlive the state, but borrow from the cache. cache and deploy may
 * be NULL. */
const struct claims *claims_settle(struct arena *a, const struct state *s,
				   const struct traefik_shared *shared,
				   const struct route_cache *cache,
				   const struct claims_deploy *deploy);
/* As route_cache_parse, for one of the service's texts. */
[[nodiscard]] int claims_parse_route(const struct claimant *by, const char *text,
				     struct lb_route **route);
/* Returns a service's entry; an empty one if it has no labels for routes. */
const struct claimant *claims_find(const struct claims *all, const char *id);
/* Returns 1 if a program that publishes the port takes one of these. */
int claims_has_port(const struct claims_ports *ports, const struct port_config *published);
/* Returns 1 if lb leaves the task its ports in host mode: also between two of its starts. */
int claims_is_holding(const struct task *t);
#endif
