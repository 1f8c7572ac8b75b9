/* guest_route.h - rewrites a route whose host another route had first. Pure.
 *
 * Two stacks may name one host, and a longer path wins. So a second stack could take requests from
 * the first, without the first one's password. The route that had the host first is its *owner*,
 * and each later one a *guest* (applets/manager/state/claims.h decides). This file rewrites a
 * guest's text, which has a line KEY=VALUE for each setting, so that it exposes nothing that the
 * owner protects.
 *
 * If a guest has the same conditions as the owner, it only adds backends to the owner's pool of
 * backends, and keeps its own request headers. With other conditions, it gets the owner's access
 * rules (guards), TLS and rules for browsers.
 *
 * In addition, any route *inherits* from the route whose requests it takes (inheritance.h decides),
 * and is called its heir. An heir keeps its own settings.
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_ROUTES_GUEST_ROUTE_H
#define SB_APPLETS_LIB_ROUTES_GUEST_ROUTE_H
#include "applets/lib/routes/route.h"

struct inheriting_route {
	const struct lb_route *own; /* the route as its labels define it */
	const struct lb_route *route; /* the route with what it has already inherited */
	/* names of the restrictions (restrictions.h) that it drops, with commas; or NULL */
	const char *dropped;
	unsigned only; /* if not 0, it inherits only the restrictions with one of these traits */
	/* output: guest_route_inherit adds the names of the inherited settings */
	struct strings inherited;
};

/* Returns true if `outer` matches one of the paths of `inner`. */
bool guest_route_has_path_within(const struct lb_settings *inner, const struct lb_settings *outer);
/* Returns true if the routes have a port in common. */
bool guest_route_shares_port(const struct lb_route *a, const struct lb_route *b);
/* Returns true if the routes have a port and a path in common. Other conditions are ignored. */
bool guest_route_overlaps(const struct lb_route *a, const struct lb_route *b);
/* Returns true if lb may give `guest` some requests that `owner` would serve, at a host name that
 * both routes have. */
bool guest_route_may_win(const struct lb_route *guest, const struct lb_route *owner);
/* Returns true if the route matches a host that it does not list, for example by a wildcard or a
 * pattern. */
bool guest_route_takes_host(const struct lb_route *route, const char *host);
/* Returns true if the route `guest` would serve requests of `owner`, which had the host name first,
 * without one of owner's access rules. */
bool guest_route_lacks_guards(struct arena *a, const struct lb_route *guest,
			      const struct lb_route *owner);
/* For two routes that order the same certificate: returns the settings of `guest` with the ACME
 * authority and DNS provider of `owner`, in a. Returns NULL if that makes no difference. */
const char *guest_route_adapt_orders(struct arena *a, const struct lb_route *guest,
				     const struct lb_route *owner);
/* Returns the route's text without that host, in a; NULL if it has no other host. */
const char *guest_route_without_host(struct arena *a, const struct lb_route *route,
				     const char *host);
/* Returns the settings of the route `guest`, adapted to the route `owner`, which had the host name
 * first; in a. Adds the names of guest's settings that have no effect to *lost. Returns NULL if one
 * of the two routes would lose its protection. */
const char *guest_route_adapt(struct arena *a, const struct lb_route *guest,
			      const struct lb_route *owner, struct strings *lost);
/* Returns the text of heir->route plus the settings that it inherits from `owner`, whose requests
 * it takes; in a. route_parse may refuse the result. Returns NULL if the route has already
 * inherited different protection of the same kind from another route. */
const char *guest_route_inherit(struct arena *a, struct inheriting_route *heir,
				const struct lb_route *owner);
/* Returns the text of a route that matches the same requests, and answers them all with 403; in
 * a. */
const char *guest_route_close(struct arena *a, const struct lb_route *route);
#endif
