/* guards.h - refuses a password or another access rule that would protect no route. Pure.
 *
 * The user who wrote the rule believes that the service's routes are protected, but they would be
 * open. A service that already runs with such a label may go on, and `health` reports it.
 *
 * For the same reason, a route's label must not be empty, and a deploy must not leave a route
 * without a restriction that it cannot inherit yet. A rollback or a restore is never refused.
 *
 * A route that requires TLS 1.3 needs a node whose build supports that version.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#define SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#include "applets/manager/api/private.h"

struct claims;

/* Checks the access rules of a service's new spec. Returns 0, or -1 after replying with an error.
 * `stored` is NULL for a new service. */
[[nodiscard]] int guards_check(struct call *c, const struct service *stored,
			       const struct service_spec *spec);
/* Checks that a deploy leaves no route of any service newly without a restriction. Returns 0, or -1
 * after replying with an error. */
[[nodiscard]] int guards_check_claims(struct call *c, const struct claims *after);
#endif
