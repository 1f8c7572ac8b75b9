/* inherited_guards.h - labels that drop a restriction, and inheritance within a service. Pure.
 *
 * A label with the value "off" drops what its route would inherit (inheritance.h). Up to 0.8, an
 * empty value did that. The API now refuses an empty label, but a stored one keeps its meaning.
 *
 * Traefik's routers of the same service take no part in this inheritance: see label_join.h.
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_ROUTES_INHERITED_GUARDS_H
#define SB_APPLETS_LIB_ROUTES_INHERITED_GUARDS_H
#include "applets/lib/routes/label_join.h"

/* Returns true if a route's label drops a restriction. knows_off: false for a service that 0.8 has
 * deployed, in which "off" may be a secret's name. */
bool inherited_guards_is_drop(const struct label *l, bool knows_off);
/* Returns true for a route's label without a value. */
bool inherited_guards_is_empty(const struct label *l);
/* Returns the error message for an empty label of a route, in a. */
const char *inherited_guards_explain_empty(struct arena *a, const struct label *l);
/* Returns a sentence about an empty label that drops a restriction in a stored spec, in a; or
 * NULL. */
const char *inherited_guards_find_empty(struct arena *a, const struct service_spec *spec);
/* Checks j->drops against these routes. Returns ERR_INVALID with msg if a label belongs to none of
 * them, or if it is empty and the service has no such restriction. */
[[nodiscard]] int inherited_guards_check_drops(const struct label_join *j,
					       const struct strings *texts, struct errmsg *msg);
/* Gives the routes in j->out what they inherit from each other, and fills in its members
 * `inherited`, `written` and `dropped`. Closes a route that cannot have all its protection. */
void inherited_guards_apply(const struct label_join *j);
#endif
