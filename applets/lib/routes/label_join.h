/* label_join.h - makes one set of routes from a service's labels of both kinds and both places.
 * Pure.
 *
 * A service may have Traefik's labels and swarmbox's, and either on the service or on its
 * container. A password in one set of labels must not be lost, or bypassed by a route of another.
 * So each group of swarmbox's labels becomes a route, or is lent to routers, or is named as idle.
 *
 * A group is the labels of one prefix, such as "swarmbox.http.api.". A guard is a setting that
 * turns requests away. Guards always apply, or are named; all else that is joined here waits for a
 * deploy (has_joined_labels), as an upgrade must serve no new route.
 *
 * A group with a condition, `listen`, `priority` or `passthrough` is a route of its own, which must
 * open nothing that the service's routers deny. docs/reference/traefik.md has the cases.
 */
#ifndef SB_APPLETS_LIB_ROUTES_LABEL_JOIN_H
#define SB_APPLETS_LIB_ROUTES_LABEL_JOIN_H
#include "applets/lib/routes/labelled.h"

#define LABEL_JOIN_FIRST "swarmbox.http." /* the prefix of the group without a name */

/* A service while its routes are made. */
struct label_join {
	struct arena *arena;
	const struct service_spec *spec;
	struct labels all; /* with the groups of both places */
	struct labels read; /* those that have made the routes; `all` if is_joined */
	struct labels drops; /* see inherited_guards.h; `all` and `read` omit these */
	int is_joined;
	int has_closed_routers; /* lb refuses Traefik's routers, and they may have guards */
	struct labelled *out;
};

/* Returns the name of the group's own route, in a. */
const char *label_join_route_name(struct arena *a, const struct service_spec *spec,
				  const char *prefix);
/* Returns 1 if the group chooses no requests, and so has settings for Traefik's routers: for all,
 * or for the router of its name. */
int label_join_is_for_routers(const struct label_join *j, const char *prefix);
/* Applies the groups to the routes in j->out, and adds what does not apply. */
void label_join_apply(struct label_join *j, const struct strings *prefixes);
#endif
