/* write.h - writes requests and replies. Pure.
 *
 * Slices are written unchanged, so encode or check everything that a user can choose, such as a
 * target or a host (http/url.h, http_is_token). Asserts that one-line parts contain no CR or LF.
 */
#ifndef SB_HTTP_WRITE_H
#define SB_HTTP_WRITE_H
#include "base/buf.h"
#include "base/slice.h"
#include "http/parse.h"

struct http_reply {
	int status;			/* 200 .. 599 */
	struct slice content_type;	/* empty: no Content-Type header */
	struct slice headers;		/* further lines, each "Name: value\r\n"; may be empty */
	struct slice body;		/* the whole body, or with more = 1 its first piece (may be
					 * empty) */
	int more;			/* 1: further pieces follow, in an unknown number */
};

struct http_request {
	struct slice method;		/* "GET" */
	struct slice target;		/* "/services?filters=..." encoded */
	struct slice host;		/* empty: "localhost", as for a unix socket */
	struct slice content_type;	/* empty: no Content-Type header */
	struct slice headers;		/* further lines, each "Name: value\r\n"; may be empty */
	struct slice upgrade;		/* a protocol to switch to ("tcp"), or empty */
	struct slice body;		/* Content-Length is written if the body is not empty or the
					 * method is POST, PUT or PATCH */
	int is_chunked;			/* instead of `body`, the caller sends chunks */
};

/* Returns the reason phrase (RFC 9110 15), "Unknown" for an unknown status. */
const char *http_reason(int status);

/* Writes the whole request: request line, Host, the headers above, Content-Length, body. */
void http_write_request(struct buf *out, const struct http_request *request);

/*
 * Writes a received request head for another server: the same request line and headers, but with
 * new hop-by-hop headers (RFC 9110 7.6.1). "Connection: close" makes the client's next request come
 * to us; if the request asks for an upgrade, "Connection: Upgrade" and its protocol. Expect stays,
 * because the other server answers it.
 */
void http_write_forward(struct buf *out, const struct http_head *head);

/*
 * Writes the status line and headers of a reply, without its body. common: header lines of all
 * replies. connection: the Connection header's value, or NULL for none. chunked: 1 writes
 * Transfer-Encoding. 0 writes Content-Length, or with reply->more nothing: then the end of the
 * connection ends the body. 204 and 304 have neither header.
 */
void http_write_reply_head(struct buf *out, const struct http_reply *reply, struct slice common,
			   const char *connection, int chunked);
#endif
