/* label_join.h - combines a service's Traefik and swarmbox labels into one set of routes. Pure.
 *
 * A service may have Traefik's labels and swarmbox's, each on the service or on its container. A
 * password in one set of labels must not be lost, or bypassed by a route from another set. So each
 * group of swarmbox's labels becomes a route, or is applied ("lent") to routers, or is reported as
 * having no effect.
 *
 * A group is the labels with one prefix, such as "swarmbox.http.api.". A guard is an access rule: a
 * setting that turns requests away. Guards always apply, or are reported. All other combined
 * settings apply only after a deploy (has_joined_labels), because an upgrade must not serve a new
 * route.
 *
 * A group with a condition, `listen`, `priority` or `passthrough` is a route of its own, which must
 * expose nothing that the service's routers deny:
 * - A route within a router's hosts and path prefixes also receives that router's guards.
 * - Otherwise, a router with a guard that the route lacks takes the request. If each lacks a guard
 *   of the other, or a router's rule turns the request away, the answer is 404.
 * - A route with `passthrough` for a guarded host is not served.
 * - If only the route has protection, a router wins only by a longer path.
 */
#ifndef SB_APPLETS_LIB_ROUTES_LABEL_JOIN_H
#define SB_APPLETS_LIB_ROUTES_LABEL_JOIN_H
#include "applets/lib/routes/labelled.h"

/* the prefix of the labels for the route without a name */
#define LABEL_JOIN_FIRST "swarmbox.http."

/* The state while a service's routes are built. */
struct label_join {
	struct arena *arena;
	const struct service_spec *spec;
	struct labels all; /* the labels of the service and of its container */
	struct labels read; /* the labels from which the routes were built; `all` if is_joined */
	struct labels drops; /* see inherited_guards.h; `all` and `read` omit these */
	int is_joined;
	int has_closed_routers; /* lb refuses Traefik's routers, and they may have access rules */
	struct labelled *out;
};

/* Returns the name of the route that the labels with this prefix define, in a. */
const char *label_join_route_name(struct arena *a, const struct service_spec *spec,
				  const char *prefix);
/* Returns true if the labels with this prefix select no requests. Their settings are then meant for
 * Traefik's routers: for all, or for the router with the name in the prefix. */
bool label_join_is_for_routers(const struct label_join *j, const char *prefix);
/* Applies the swarmbox labels with these prefixes to the routes in j->out, and adds notes about the
 * labels that do not apply. */
void label_join_apply(struct label_join *j, const struct strings *prefixes);
#endif
