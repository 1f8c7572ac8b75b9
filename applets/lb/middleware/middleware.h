/* middleware.h - the one place where a route's settings act on a request and its response. Pure.
 *
 * An exchange (exchange.h) calls the hooks of all rows in the table's order, for each request that
 * passes middleware_may_apply. A hook looks at x->pool->route to see whether it applies, and keeps
 * no pointer to the route. Any hook may be NULL.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#define SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#include "applets/lb/exchange/exchange.h"

struct lb_middleware {
	const char *name; /* NULL ends the table */
	/* Acts on x->request, which has no hop-by-hop fields, and whose X-Forwarded-* are true. May
	 * change it, answer it (exchange_answer, exchange_refuse), or wait (exchange_ask). */
	void (*request)(struct lb_exchange *x);
	/* Acts on the final head, also of lb's own answers, and also if `request` was not called.
	 * To change the body's length, clear head->has_length. */
	void (*response)(struct lb_exchange *x, struct http_message *head);
	/* Acts on each piece of that response, the first one after `response`. May point
	 * piece->data to its own bytes, which must last until its next call. */
	void (*body)(struct lb_exchange *x, struct http_piece *piece);
	/* Frees its part of x->notes; called only if that is not NULL. */
	void (*end)(struct lb_exchange *x);
};

extern const struct lb_middleware middleware_table[];

/* Returns 0 if no row has work with the pool's requests at such a port. */
int middleware_may_apply(const struct lb_pool *p, enum lb_kind kind);
#endif
