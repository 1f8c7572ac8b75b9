/* forwarded.h - what a request claims about its client, and how far lb believes it. Pure.
 *
 * docs/reference/load-balancer.md has the rules of `trust`.
 */
#ifndef SB_APPLETS_LB_EXCHANGE_FORWARDED_H
#define SB_APPLETS_LB_EXCHANGE_FORWARDED_H
#include "applets/lb/exchange/exchange.h"

/* Leaves in a routed request only what is true, so that hooks can rely on it. */
void forwarded_clean_request(struct lb_exchange *x);
/* Returns the peer, or behind trusted proxies the last address in X-Forwarded-For that is not
 * theirs. Its size is 0 if that is not an address. */
struct origin forwarded_find_client(const struct lb_exchange *x);
#endif
