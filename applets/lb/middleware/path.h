/* path.h - the middlewares that change a request's path: a hook of middleware.h. Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_PATH_H
#define SB_APPLETS_LB_MIDDLEWARE_PATH_H
#include "applets/lb/exchange/exchange.h"

/* Applies strip-path, strip-prefix, replace-path and add-prefix, in this order. Refuses the request
 * if that gives the path a segment "..". */
void path_change(struct lb_exchange *x);
#endif
