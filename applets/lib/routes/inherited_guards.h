/* inherited_guards.h - which of a service's own HTTP routes inherit the guards of which. Pure.
 *
 * A route must not open what another route of its service protects. So it is that route's heir
 * (guest_route.h) if it can win some of that route's requests, whatever the two are named. The
 * first route also lends its guards to the same paths at other ports and further hosts. Where
 * owners are nested, the nearest one counts, as it has inherited or dropped the guards of the
 * others.
 *
 * Traefik's routers neither inherit nor lend here: see label_join.h.
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_ROUTES_INHERITED_GUARDS_H
#define SB_APPLETS_LIB_ROUTES_INHERITED_GUARDS_H
#include "applets/lib/routes/label_join.h"

/* Returns 1 if a route's label is empty, and so drops a guard. */
int inherited_guards_is_drop(struct arena *a, const struct label *l);
/* Checks j->drops against these routes. ERR_INVALID with msg: a label has nothing to drop. Such a
 * label mostly comes from a variable that is not set, and was meant to protect the route. */
[[nodiscard]] int inherited_guards_check_drops(const struct label_join *j,
					       const struct strings *texts, struct errmsg *msg);
/* Gives the routes in j->out what they inherit, and names that in j->out->inherited. Closes a
 * route that cannot have all its protection. */
void inherited_guards_apply(const struct label_join *j);
#endif
