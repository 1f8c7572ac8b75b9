/* access.h - the middlewares that decide who may reach a backend: hooks of middleware.h. Pure.
 *
 * The access rules come from the route in the pool's `guard` (router.h). If a check cannot be made,
 * the request is refused. docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#define SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#include "applets/lb/exchange/exchange.h"
#include "applets/lb/middleware/passwords.h"

/* Returns 0 if lb can apply the pool's access rules. Otherwise returns ERR_NOT_FOUND if a file or
 * secret is missing, or ERR_INVALID for another cause, and sets msg, which may be NULL. */
[[nodiscard]] int access_check(const struct lb_pool *p, const struct lb_passwords *passwords,
			       struct errmsg *msg);

/* Applies `allow`, after access_check. */
void access_by_address(struct lb_exchange *x);
/* Applies rate-limit. */
void access_by_rate(struct lb_exchange *x);
/* Applies body-limit. */
void access_by_size(struct lb_exchange *x);
/* Applies basic-auth (RFC 7617). */
void access_by_password(struct lb_exchange *x);
/* Applies forward-auth. */
void access_by_forward_auth(struct lb_exchange *x);
#endif
