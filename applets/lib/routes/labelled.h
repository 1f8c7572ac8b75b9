/* labelled.h - the routes that a service's labels ask for. Pure.
 *
 * swarmbox.MODE.KEY is a setting (route.h) of the service's route; MODE is http, tcp or udp.
 * swarmbox.MODE.NAME.KEY is a setting of a further route. Traefik's routers become routes, too, but
 * only if lb can do all that they say: a route without its password check would be an open door.
 * traefik/router.h converts them in a service with has_traefik_routes; another service has only its
 * spec's stored_routers. label_join.h makes one set of both kinds. In a service with is_confined,
 * its own routes then inherit each other's guards (inherited_guards.h). What they inherit from
 * other services is added later, by applets/manager/state/claims.h.
 */
#ifndef SB_APPLETS_ROUTES_LABELLED_H
#define SB_APPLETS_ROUTES_LABELLED_H
#include "applets/lib/routes/service_labels.h"

enum { LABELLED_ROUTES_MAX = 32, LABELLED_TEXT_MAX = 16 << 10 };	/* every node gets them */

enum { LABELLED_INHERITANCE_LEVEL = 8 };	/* of service.inherits_guards, and of "off" */

/* Ends the name of a route from Traefik's labels. */
#define LABELLED_TRAEFIK ".traefik"
/* Ends a sentence about what a route inherits within its stack. */
#define LABELLED_HOW_TO_DROP ": to drop a setting, give the route that label with the value \"off\""

struct lb_listen;
struct traefik_shared;

/* What lb makes of a service's labels. */
struct labelled {
	struct strings texts;	/* of the routes that it serves */
	struct errmsg refusal;	/* why it does not serve a route; "" if it serves all */
	struct strings notes;	/* where a route differs from Traefik's, or has no TLS */
	struct strings own_notes;	/* about swarmbox's labels: also true beside a Traefik */
	struct strings inherited;	/* which route has which settings of another */
	struct strings written;	/* each of `texts` before it has inherited; empty: the same */
	struct labels dropped;	/* a route's name -> the restrictions that it drops, with commas */
	/* For labelled_find_idle_guard; each may be NULL. */
	const char *unguarded;	/* why a guard of the labels does not apply */
	const char *shadowed;	/* why a router's guards keep requests from a route */
	const char *router_guard;
};

/* Returns 1 if a label's key has this end, in any case. */
static inline int labelled_key_ends(const char *key, const char *end)
{
	size_t len = strlen(key), n = strlen(end);

	return len >= n && slice_same_nocase(key + len - n, end, n);
}

/* Returns the labels of the service, or those of its container if only they have swarmbox's labels
 * for routes: Compose files have two keys "labels", and people use both. */
const struct labels *labelled_first_place(const struct service_spec *spec);
/* Returns 1 if the label is the rule of an HTTP router, and the labels enable Traefik. */
int labelled_is_rule(const struct labels *labels, const char *key);
/* Returns 1 if has_joined_labels may change the spec's routes. */
int labelled_needs_joining(const struct service_spec *spec);
/* Returns 1 if a label's key begins with swarmbox.MODE. */
int labelled_is_route_key(const char *key);
/* Returns the port of the tasks in the service's own label for its first HTTP route, or -1. */
int64_t labelled_http_port(const struct service_spec *spec);
/* Returns 1 if the service may have routes, once the spec is deployed. */
int labelled_has_routes(const struct service_spec *spec);
/* Returns 1 if it may have routes or publishes a port, and is no job: clients expect it to run. */
int labelled_is_server(const struct service_spec *spec);
/* Returns 1 if it may have routes now: its tasks then need the ingress network. */
int labelled_needs_ingress(const struct service *service);
/* Returns 1 if the spec's routes or published ports will put its tasks into that network. */
int labelled_joins_ingress(const struct service_spec *spec);
/* Returns 1 if a program that publishes the port takes it from a route that listens there. */
int labelled_takes_port(const struct port_config *published, const struct lb_listen *route);
/* Lists a service's routes, in a. shared: see applets/manager/state/routing.h. */
void labelled_served(struct arena *a, const struct service *service,
		     const struct traefik_shared *shared, struct labelled *out);
/* Returns a sentence about a guard in the labels that lb does not apply, in a; or NULL. routes: of
 * labelled_served. shared: NULL while lb leaves Traefik's labels to Traefik. */
const char *labelled_find_idle_guard(struct arena *a, const struct service_spec *spec,
				     const struct traefik_shared *shared,
				     const struct labelled *routes);
/* Returns the routes that a deploy of the spec gives in an empty swarm, in a. */
struct labelled labelled_expected(struct arena *a, const struct service_spec *spec);
/* Lists the texts of the valid routes in swarmbox's own labels, in a. ERR_INVALID with msg: one of
 * these labels is wrong. */
int labelled_routes(struct arena *a, const struct service_spec *spec, struct strings *texts,
		    struct errmsg *msg);
/* Returns 1 if the service has Traefik's image or options. That is a guess: it serves for advice,
 * and must decide about no route. */
int labelled_runs_traefik(const struct service_spec *spec);
/* Returns 1 if the service's labels can affect any route. */
int labelled_affects_routes(const struct service_spec *spec);
#endif
