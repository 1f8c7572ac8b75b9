/* middleware.h - the one place where a route's settings act on a request and its response. Pure.
 *
 * A middleware is a row of hooks, and exchange_hooks_may_apply must know its setting. access.h
 * decides who may pass, and checks passwords. This folder may call exchange/ and all below that.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#define SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#include "applets/lb/exchange/exchange_hooks.h"

extern const struct lb_middleware middleware_table[];
#endif
