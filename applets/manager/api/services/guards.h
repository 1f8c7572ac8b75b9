/* guards.h - refuses a password or another guard that would protect no route. Pure.
 *
 * Its writer takes the service's routes for protected, and they would be open. A service that runs
 * with such a label already may go on, and `health` names it.
 *
 * For the same reason, a route's label must not be empty, and a deploy must not leave a route
 * without a restriction that it cannot inherit yet. A rollback or a restore is never refused.
 *
 * A route that requires TLS 1.3 needs a node whose build has that version.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#define SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#include "applets/manager/api/private.h"

struct claims;

/* Returns 0, or -1 after replying with an error. stored: NULL for a new service. */
[[nodiscard]] int guards_check(struct call *c, const struct service *stored,
			       const struct service_spec *spec);
/* The same for the routes of all services after a deploy: none must newly lack a restriction. */
[[nodiscard]] int guards_check_claims(struct call *c, const struct claims *after);
#endif
