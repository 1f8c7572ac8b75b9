/* steer.h - the middlewares that redirect a client or change the path: hooks of middleware.h.
 * Pure. */
#ifndef SB_APPLETS_LB_STEER_H
#define SB_APPLETS_LB_STEER_H
#include "applets/lb/exchange.h"

/* Gives a routed request its normal path if the client's spelling could get past a rule at the
 * backend. Returns LB_FINE, or why the request is refused. */
enum lb_reason steer_normalise(struct lb_exchange *x);
/* Applies `redirect`. */
void steer_to_https(struct lb_exchange *x);
/* Applies redirect-scheme and redirect-regex. */
void steer_by_rules(struct lb_exchange *x);
/* Applies strip-path, strip-prefix, replace-path and add-prefix, in this order. Refuses the request
 * if that gives the path a segment "..". */
void steer_path(struct lb_exchange *x);
#endif
