/* auth_server.h - which service an address of forward authentication means. Pure.
 *
 * A name means what it does for the tasks (applets/dns/names.h): a service in a common network, and
 * first one of the same stack. A service elsewhere counts only if there is no such service, and if
 * the last deploy has relied on that: else any new service could replace a removed server.
 *
 * If the host is that of another route, lb asks that route's backends directly.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_STATE_AUTH_SERVER_H
#define SB_APPLETS_MANAGER_STATE_AUTH_SERVER_H
#include "applets/manager/state/state.h"

/* Returns the addresses in the spec's labels, of both kinds and both places, in a. */
struct strings auth_server_addresses(struct arena *a, const struct service_spec *spec);
/* Returns the address as lb needs it (applets/lb/routing/auth_servers.h), borrowed or in a: with
 * the service's full name, or with ".invalid" after a name that must lead nowhere. asker: has the
 * address in its labels; NULL for a file. is_shared: other services' routes may use it, as a
 * middleware. */
const char *auth_server_complete(struct arena *a, const struct state *s,
				 const struct service *asker, const char *address, int is_shared);
/* Returns the name of a service outside the spec's networks that a short name in its addresses
 * leads to, borrowed; or NULL. */
const char *auth_server_find_stranger(struct arena *a, const struct state *s,
				      const struct service_spec *spec);
/* Returns has_near_auth for a service that is being deployed. a: scratch memory. */
int auth_server_is_near(struct arena *a, const struct state *s, const struct service_spec *spec);
#endif
