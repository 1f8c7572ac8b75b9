/* defaults.h - the swarm's default settings for routes. Pure.
 *
 * They replace the values of route_default, but are not marked as given. So they never override the
 * setting of another route in the same pool or at the same port.
 */
#ifndef SB_APPLETS_ROUTES_DEFAULTS_H
#define SB_APPLETS_ROUTES_DEFAULTS_H
#include "applets/lib/routes/route.h"

enum { DEFAULTS_TEXT_MAX = 4096 }; /* kept small, as each service's record repeats the text */

/* Converts "KEY=VALUE,..." into a route's text, in a. An item without a key continues a list of
 * networks. list may be NULL; without an item, the text is NULL. ERR_INVALID with msg. */
[[nodiscard]] int defaults_parse(struct arena *a, const char *list, const char **text,
				 struct errmsg *msg);
/* Gives a route the settings that it lacks. defaults: the route parsed from a text of
 * defaults_parse. */
void defaults_apply(struct lb_route *route, const struct lb_route *defaults);
#endif
