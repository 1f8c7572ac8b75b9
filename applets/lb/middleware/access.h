/* access.h - the middlewares that decide who gets to a backend: hooks of middleware.h. Pure.
 *
 * Protection comes from the pool's guard (router.h). Whatever fails, the request is refused.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#define SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#include "applets/lb/exchange/exchange.h"

/* Returns 0 if lb can give the pool its protection; else why not, with msg, which may be NULL.
 * ERR_NOT_FOUND: a file or secret is missing. ERR_INVALID: another cause. */
int admit_check(const struct lb_pool *p, const struct lb_logins *logins, struct errmsg *msg);

/* Applies `allow`, after admit_check. */
void admit_by_address(struct lb_exchange *x);
/* Applies rate-limit. */
void admit_by_rate(struct lb_exchange *x);
/* Applies body-limit. */
void admit_by_size(struct lb_exchange *x);
/* Applies basic-auth (RFC 7617). */
void admit_by_password(struct lb_exchange *x);
/* Applies forward-auth. */
void admit_by_asking(struct lb_exchange *x);
#endif
