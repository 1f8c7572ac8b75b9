/* router.h - all routes, and the pool for each request. Pure.
 *
 * Routes that take the same requests share one pool, so weights, backups, cookies and retries work
 * across services. Of these routes, the route with the most settings gives the pool its settings.
 * Only the routes with the lowest guest_rank count for that, and for its protection.
 *
 * The most specific route wins: a host before a wildcard before no host; then the longer path; then
 * more conditions on headers and methods. Among routes with a priority, that comes first.
 *
 * If one route of a pool has protection, the whole pool has it: that route is the pool's guard.
 *
 * This folder chooses the route and the backend. Of lb, it calls only http/.
 */
#ifndef SB_APPLETS_LB_ROUTING_ROUTER_H
#define SB_APPLETS_LB_ROUTING_ROUTER_H
#include "applets/lb/routing/match.h"
#include "applets/lb/routing/pool.h"
#include "base/map.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/routes/latency.h"
#include "applets/lb/http/message.h"
#include "http/parse.h"

/* How many of a route's requests the log may still take (report/kept_requests.h). */
struct lb_log_budget {
	uint64_t failed_ms, slow_ms, ordinary_ms;	/* when each has its whole burst again */
	uint64_t dropped, told_ms;	/* not yet mentioned in the log; the last mention */
};

/* A route in its pool, with its counters, which outlive changes of the route. */
struct lb_member {
	struct lb_route *route;
	struct lb_pool *pool;		/* NULL: the route is left to Traefik */
	struct lb_member *next;		/* in the pool, by name */
	char service[LB_TASK_MAX];	/* id; "" without a swarm */
	enum { GATE_MISSING, GATE_POOL, GATE_ROUTE } gate_kind;	/* where forward-auth leads */
	struct lb_member *gate;		/* private: the only member of that pool, or NULL */
	int is_stale;			/* private */
	uint64_t requests, responses[5], duration_ms;	/* totals; responses: 1xx to 5xx */
	uint64_t unserved;		/* the responses below 500 that no backend gave, also 499 */
	struct latency latency;
	struct lb_log_budget log;
};

enum { ROUTER_ADDRESSES_MAX = 48 };	/* of one name: as many as musl returns */

/* A host's name among the backends. */
struct lb_name {
	struct ip addresses[ROUTER_ADDRESSES_MAX];	/* read; sorted */
	uint32_t count;
	uint64_t due_ms;		/* for the caller, as is the next: 0 at first */
	int has_failed;
	int is_stale;			/* private */
};

struct lb_router {
	struct map names;	/* read: name -> struct lb_name */
	int has_passthrough;	/* read: some route has that setting */
	int has_guards;		/* read: some route has protection */
	struct map members;	/* read: service id, blank, name -> struct lb_member */
	struct map pools;	/* read: lb_route.match -> struct lb_pool */
	uint32_t zone;		/* read: this node's zone */
	struct map traefiks;	/* read: ids of the services that are Traefik */
	struct map hosts;	/* private, as are the following: host, ".domain" or "" -> pools */
	struct map auth_servers;	/* auth_servers.h */
	struct arena arena;
	int has_priorities, has_limits, have_servers_changed;
	int has_changed;	/* the caller may set it, too */
};

void router_init(struct lb_router *r);
void router_done(struct lb_router *r);
/* Begins a complete set of routes: router_settle removes those that do not come again. */
void router_begin(struct lb_router *r);
/* Adds a route, or replaces the service's route of that name. Takes the route over. */
void router_add(struct lb_router *r, const char *service, struct lb_route *route);
/* Replaces the routes of the record's service. Its tasks in the ingress network are the
 * backends. */
void router_update(struct lb_router *r, const struct netmap *record);
/* Completes the changes; call it before router_find. Returns 1 if more than tasks have changed. */
int router_settle(struct lb_router *r);
/* Tells the pools' queues the time of these changes (queue_review). */
void router_review_queues(struct lb_router *r, uint64_t now_ms);

/* Sets the addresses of a name, which become backends. Sorts the list. */
void router_set_addresses(struct lb_router *r, struct lb_name *name, struct ip *addresses,
			  uint32_t count);

/* Returns the pool for a request, or NULL. Do not serve the request if q->is_ambiguous or
 * q->is_too_costly is set then. */
struct lb_pool *router_find(const struct lb_router *r, struct lb_question *q);
/* Returns the pool for the guard's question of forward-auth, or NULL. */
struct lb_pool *router_find_gate(const struct lb_router *r, const struct lb_member *guard,
				 const struct http_message *question);
/* Returns the networks of the pool's trusted proxies. */
const struct lb_networks *router_trusted(const struct lb_pool *p);
/* Returns the pool that takes TLS for this server name undecrypted, or NULL: lb decrypts it. */
struct lb_pool *router_find_passthrough(const struct lb_router *r, struct slice host,
					struct lb_listen at);
/* Returns 1 if a route with this host wants automatic certificates. */
int router_has_acme(const struct lb_router *r, struct slice host);
/* Counts a finished request; status 0: a connection of TCP or UDP. b: its backend, or NULL.
 * is_served: the status is that backend's. Returns the route that has counted it, or NULL. */
struct lb_member *router_count(struct lb_pool *p, const struct lb_backend *b, int status,
			       bool is_served, uint64_t duration_ms);
#endif
