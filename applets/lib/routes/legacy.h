/* legacy.h - routes for the nodes of the release before. Pure.
 *
 * An lb of 0.8 drops a whole route, or all defaults, for one setting that it does not know. But it
 * skips each line with the key ROUTE_LEVEL. So the netmap carries newer settings in such lines.
 *
 * Such an lb cannot refuse TLS 1.2, so it gets a route with require-tls13 without backends. If it
 * dropped that route, a wider route without its protection could take the requests.
 */
#ifndef SB_APPLETS_LIB_ROUTES_LEGACY_H
#define SB_APPLETS_LIB_ROUTES_LEGACY_H
#include "base/arena.h"

/* Returns a route's text with its newer settings in ROUTE_LEVEL lines, in a; or the text itself if
 * it has none. text may be NULL. */
const char *legacy_route_text(struct arena *a, const char *text);
#endif
