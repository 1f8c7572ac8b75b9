/* redirect.h - the middlewares that redirect a client: hooks of middleware.h. Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_REDIRECT_H
#define SB_APPLETS_LB_MIDDLEWARE_REDIRECT_H
#include "applets/lb/exchange/exchange.h"

/* Applies `redirect`. */
void redirect_to_https(struct lb_exchange *x);
/* Applies redirect-scheme and redirect-regex. */
void redirect_by_rules(struct lb_exchange *x);
#endif
