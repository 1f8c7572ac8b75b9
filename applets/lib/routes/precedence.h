/* precedence.h - which of two HTTP routes can win the other's requests, by their settings. Pure.
 *
 * The comparison must find each case in which lb's match_route prefers a route. It only counts a
 * route's further conditions, without evaluating them, so it may also report cases that never
 * occur.
 */
#ifndef SB_APPLETS_LIB_ROUTES_PRECEDENCE_H
#define SB_APPLETS_LIB_ROUTES_PRECEDENCE_H
#include "applets/lib/routes/route.h"

/* Returns true if the route can win requests that `other` would serve without it. Ports 80 and 443
 * count as one, since clients take them for one site. */
bool precedence_takes_requests(const struct lb_route *route, const struct lb_route *other);
/* Like precedence_takes_requests, for two routes of one service. These lead to the same tasks, so a
 * longer path also counts at further hosts. If `other` is the service's first route, its paths also
 * count at other ports. */
bool precedence_reaches_paths(const struct lb_route *route, const struct lb_route *other,
			      bool is_other_first);
/* Returns true if `outer` would get all requests of `inner`. */
bool precedence_covers(const struct lb_route *outer, const struct lb_route *inner);
/* Returns true if the routes name the same host or wildcard, or if neither names any. */
bool precedence_has_same_host(const struct lb_route *route, const struct lb_route *other);
/* Returns true if the route names no host, nor a pattern for some hosts. */
bool precedence_is_for_all_hosts(const struct lb_route *route);
#endif
