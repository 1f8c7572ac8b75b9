/* relayed.h - passes on one answer of a server that must get no further request. Pure.
 *
 * The answer tells the client to close the connection (RFC 9112 9.6), unless it switches protocols.
 * It cannot redirect the client. All bytes after its head pass unchanged.
 */
#ifndef SB_HTTP_RELAYED_H
#define SB_HTTP_RELAYED_H
#include "base/buf.h"

struct relayed {
	struct buf out; /* for the client; the caller consumes it */
	int has_head; /* read-only: the head of the final response has been received */
	struct buf head; /* private */
};

void relayed_init(struct relayed *r, size_t out_max);
void relayed_done(struct relayed *r);
/* Takes the server's next bytes. 0, ERR_LIMIT, or an error of http_parse_response. */
[[nodiscard]] int relayed_feed(struct relayed *r, struct slice bytes);
/* At the server's end: if it has not answered, answers with this status and Docker's error body. */
void relayed_end(struct relayed *r, int status, const char *why);
/* Adds "Connection: close" to the request's head in out. Otherwise a server that declines an
 * upgrade would read the client's further bytes as requests. */
void relayed_allow_one_request(struct buf *out);
#endif
