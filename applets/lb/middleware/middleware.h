/* middleware.h - the one place where a route's settings act on a request and its response. Pure.
 *
 * Each middleware is one row of hooks in middleware_table. When you add one, also make
 * exchange_hooks_may_apply test its setting, or its hooks may never be called. access.h decides
 * which clients may pass, and checks passwords. This folder may call exchange/ and the folders that
 * exchange/ calls.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#define SB_APPLETS_LB_MIDDLEWARE_MIDDLEWARE_H
#include "applets/lb/exchange/exchange_hooks.h"

extern const struct lb_middleware middleware_table[];
#endif
