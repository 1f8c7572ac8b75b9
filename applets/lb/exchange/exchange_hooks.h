/* exchange_hooks.h - how an exchange (a request and its response) calls the middlewares. Pure.
 *
 * lb's I/O code supplies a table with one row of hooks for each middleware. The exchange calls the
 * hooks of all rows in the table's order, for each request that passes exchange_hooks_may_apply. A
 * hook looks at x->pool->route to see whether it applies, and keeps no pointer to the route. Any
 * hook may be NULL.
 */
#ifndef SB_APPLETS_LB_EXCHANGE_EXCHANGE_HOOKS_H
#define SB_APPLETS_LB_EXCHANGE_EXCHANGE_HOOKS_H
#include "applets/lb/exchange/exchange.h"

struct lb_middleware {
	const char *name; /* NULL ends the table */
	/* Acts on x->request, which has no hop-by-hop fields, and whose X-Forwarded-* fields can be
	 * trusted. May change the request, answer it (exchange_answer, exchange_refuse), or wait
	 * (exchange_ask). */
	void (*request)(struct lb_exchange *x);
	/* Called if the pool has backends of several stacks: acts on the copy of the request that
	 * x->backend receives. Returns LB_FINE, or why the request is refused. */
	enum lb_reason (*attempt)(struct lb_exchange *x, struct http_message *copy);
	/* Acts on the final head, also of lb's own answers, and also if `request` was not called.
	 * To change the body's length, clear head->has_length. */
	void (*response)(struct lb_exchange *x, struct http_message *head);
	/* Acts on each piece of the response; the first call comes after the `response` hook. May
	 * point piece->data to its own bytes, which must last until its next call. */
	void (*body)(struct lb_exchange *x, struct http_piece *piece);
	/* Frees its part of x->notes; called only if that is not NULL. */
	void (*end)(struct lb_exchange *x);
};

/* Returns false if no middleware applies to the pool's requests on this kind of port. */
bool exchange_hooks_may_apply(const struct lb_pool *p, enum lb_kind kind);
/* Replaces the path of a routed request by its normal form, if the client's spelling could bypass a
 * rule at the backend. Returns LB_FINE, or why the request is refused. */
[[nodiscard]] enum lb_reason exchange_hooks_normalise_path(struct lb_exchange *x);
/* Calls the `attempt` hooks if the headers depend on the backend, and then points *head to the
 * changed copy of the request, which lasts until exchange_new_answer. Returns LB_FINE, or why
 * x->backend must not receive the request. */
[[nodiscard]] enum lb_reason exchange_hooks_attempt(struct lb_exchange *x,
						    struct http_message **head);
#endif
