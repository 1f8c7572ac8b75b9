/* forwarded.h - what a request claims about its client, and how far lb believes it. Pure.
 *
 * docs/reference/load-balancer.md has the rules of `trust`.
 */
#ifndef SB_APPLETS_LB_EXCHANGE_FORWARDED_H
#define SB_APPLETS_LB_EXCHANGE_FORWARDED_H
#include "applets/lb/exchange/exchange.h"

/* Removes untrusted forwarding headers from a routed request, so that hooks can rely on the
 * rest. */
void forwarded_clean_request(struct lb_exchange *x);
/* Returns the client's address: the peer's, or behind trusted proxies the last address in
 * X-Forwarded-For that is not a trusted proxy. The result's size is 0 if that entry is not an
 * address. */
struct origin forwarded_find_client(const struct lb_exchange *x);
#endif
