/* claims_inheritance.h - what the routes of different services inherit from each other. Pure.
 *
 * This is a part of claims.c. A route inherits the access rules of the routes whose requests it
 * takes (lib/routes/inheritance.h). That applies to the services with inherits_guards set; for the
 * others, this module only reports what they lack.
 */
#ifndef SB_APPLETS_MANAGER_STATE_CLAIMS_INHERITANCE_H
#define SB_APPLETS_MANAGER_STATE_CLAIMS_INHERITANCE_H
#include "applets/lib/routes/inheritance.h"
#include "applets/manager/state/claims.h"

/* Rewrites the claimants' parsed routes, and adds to their lists `inherited`, `lacking` and
 * `findings`, in `a`. are_routers_left says that lb leaves Traefik's routers to Traefik. */
void claims_inheritance_apply(struct arena *a, struct claims *all, enum inheritance_scope scope,
			      bool are_routers_left);
#endif
