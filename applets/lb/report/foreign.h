/* foreign.h - `swarmbox lb export`: the routes as another load balancer's configuration. Pure.
 *
 * The result has the present backends. A comment names each setting that it leaves out. A route
 * whose conditions the program cannot express is left out as a whole.
 */
#ifndef SB_APPLETS_LB_REPORT_FOREIGN_H
#define SB_APPLETS_LB_REPORT_FOREIGN_H
#include "applets/lb/routing/router.h"

/* These append a complete file, for HAProxy 2.2 or nginx 1.18 and later. a: for scratch. */
void foreign_haproxy(const struct lb_router *r, struct arena *a, struct buf *out);
void foreign_nginx(const struct lb_router *r, struct arena *a, struct buf *out);
/* Returns 1 if both can write the route's conditions. They leave out other routes, or take the
 * prefix "/a*" as "/a". A route with protection refuses all requests there. */
int foreign_is_faithful(const struct lb_route *route);
#endif
