/* auth_server.h - resolves the address of a forward authentication server to a service. Pure.
 *
 * A name resolves as it does for the tasks (applets/dns/names.h): to a service in a common network,
 * preferably one of the same stack. A service elsewhere is used only if there is no such service,
 * and if the last deploy relied on that. Otherwise any new service could replace a removed server.
 *
 * If the host is that of another route, lb asks that route's backends directly.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_STATE_AUTH_SERVER_H
#define SB_APPLETS_MANAGER_STATE_AUTH_SERVER_H
#include "applets/manager/state/state.h"

/* Returns the authentication servers' addresses in swarmbox's and Traefik's labels, on the service
 * and on its container; in `a`. */
struct strings auth_server_addresses(struct arena *a, const struct service_spec *spec);
/* Returns the address as lb needs it (applets/lb/routing/auth_servers.h), borrowed or in `a`: with
 * the service's full name, or with ".invalid" after a name that must not resolve. `asker` is the
 * service with the address in its labels, or NULL for a file. is_shared says that other services'
 * routes may use the address, through a middleware. */
const char *auth_server_complete(struct arena *a, const struct state *s,
				 const struct service *asker, const char *address, int is_shared);
/* Returns the name of a service to which a short name in the spec's authentication addresses
 * resolves, although it shares no network with the spec; or NULL. The name is borrowed. */
const char *auth_server_find_stranger(struct arena *a, const struct state *s,
				      const struct service_spec *spec);
/* Returns true if the spec has networks and authentication addresses, and auth_server_find_stranger
 * finds no service for it. A deploy stores the result as service.has_near_auth. a: scratch
 * memory. */
bool auth_server_is_near(struct arena *a, const struct state *s, const struct service_spec *spec);
#endif
