/* client_hello.h - finds the server's name in the first bytes of TLS, without decrypting. Pure.
 *
 * That name chooses a route with `passthrough` (docs/reference/load-balancer.md).
 */
#ifndef SB_APPLETS_LB_TLS_CLIENT_HELLO_H
#define SB_APPLETS_LB_TLS_CLIENT_HELLO_H
#include "applets/lib/routes/route.h"

enum { CLIENT_HELLO_MAX = 17 << 10 }; /* a full record; browsers send 2 KB */

/* Reads a ClientHello (RFC 8446 4.1.2), which may span records. Returns the length of its server
 * name (RFC 6066, 3) in `host`: in lower case, without a dot at its end; 0 without a name.
 * ERR_MORE, or ERR_INVALID: not a ClientHello, or above CLIENT_HELLO_MAX. scratch: is
 * overwritten. */
[[nodiscard]] int client_hello_find_name(struct slice in, struct buf *scratch,
					 char host[ROUTE_HOST_MAX]);
#endif
