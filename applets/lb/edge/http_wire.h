/* http_wire.h - moves bytes between a connection and the HTTP/1.1 and HTTP/2 parsers. I/O.
 *
 * A `wire` is a plain or TLS connection to a client or a backend. */
#ifndef SB_APPLETS_LB_EDGE_HTTP_WIRE_H
#define SB_APPLETS_LB_EDGE_HTTP_WIRE_H
#include "applets/lb/edge/main_wire.h"

/* Like http1_read_body, for bytes from wire_read; also calls wire_keep. Returns 1, or an error. */
[[nodiscard]] int http_wire_read_body(struct lb_app *app, struct wire *w,
				      struct http1_reader *reader, struct slice in,
				      struct http_piece *piece);
/* Reads the body's next piece from the wire, as `read` of applets/lb/http/stream.h. */
[[nodiscard]] int http_wire_read_more(struct lb_app *app, struct wire *w,
				      struct http1_reader *reader, struct http_piece *piece);

/* These move bytes between a wire and its connection of HTTP/2. http_wire_feed returns 1 after new
 * bytes, 0 without, or an error of wire_read or http2_feed. http_wire_flush returns 1 if it should
 * be called again, and sets *has_data if it has sent some of a body. */
[[nodiscard]] int http_wire_feed(struct lb_app *app, struct wire *w, struct http2 *h);
[[nodiscard]] int http_wire_flush(struct lb_app *app, struct wire *w, struct http2 *h,
				  int *has_data);
#endif
