/* access.h - the middlewares that decide who gets to a backend: hooks of middleware.h. Pure.
 *
 * Protection comes from the pool's guard (router.h). Whatever fails, the request is refused.
 *
 * A route with protection or `request-header` passes no trailers of a request, as some servers take
 * them for headers.
 *
 * The server of `forward-auth` gets the host in lower case, and without a dot at its end. If that
 * server does not answer, the client gets `503 (auth_unavailable)`.
 *
 * If a body exceeds `body-limit` and comes without a length, the backend sees its start and then a
 * broken request.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#define SB_APPLETS_LB_MIDDLEWARE_ACCESS_H
#include "applets/lb/exchange/exchange.h"
#include "applets/lb/middleware/passwords.h"

/* Returns 0 if lb can give the pool its protection; else why not, with msg, which may be NULL.
 * ERR_NOT_FOUND: a file or secret is missing. ERR_INVALID: another cause. */
int access_check(const struct lb_pool *p, const struct lb_passwords *passwords, struct errmsg *msg);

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
