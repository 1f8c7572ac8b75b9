/* rewrite.h - turns the messages that lb receives into the messages that it sends. Pure.
 *
 * lb never passes on the sender's framing. It writes Host, Content-Length, Transfer-Encoding and
 * each chunk's size itself, from what it has understood. So the receiver cannot find another end of
 * the message than lb did (request smuggling, RFC 9112 11.2).
 */
#ifndef SB_APPLETS_LB_REWRITE_H
#define SB_APPLETS_LB_REWRITE_H
#include "applets/lb/origin.h"
#include "applets/lb/router.h"
#include "http/chunk.h"

enum { REWRITE_ID_MAX = 64 };	/* a request id: a UUID fits */

/* A request's target. The slices point into the head's bytes, and into `lower`. */
struct lb_asked {
	struct lb_question question;
	struct slice authority;		/* the host as it was sent, with its port */
	struct slice target;		/* path and query */
	char lower[ROUTE_HOST_MAX];
};

/* Reads the target (RFC 9112 3.2); the caller sets question.at. ERR_INVALID: a bad host or target,
 * or a path with a segment "..", which would lead out of its route. ERR_UNSUPPORTED: CONNECT. */
int rewrite_read_target(const struct http_head *head, struct lb_asked *asked);
/* Returns 1 if lb passes on the request's wish for another protocol (RFC 9110 7.8). */
int rewrite_is_upgrade(const struct http_head *head);
/* Returns 1 if the method allows sending the request twice (RFC 9110 9.2.2). */
int rewrite_is_idempotent(struct slice method);
/* Returns the backend's id in the cookie of that name, or 0. */
uint64_t rewrite_read_cookie(const struct http_head *head, const char *name);
/* Appends the head for the backend. id: a new request id; replaced by a trusted client's own. */
void rewrite_request(const struct lb_asked *asked, const struct lb_route *route,
		     const struct origin *from, char id[REWRITE_ID_MAX + 1], struct buf *out);

struct lb_answer {
	const char *connection;	/* value of that header, or NULL */
	int is_chunked;
	const char *cookie;	/* name of a cookie to set, or NULL */
	uint64_t backend;	/* the cookie's value */
	int is_secure;
};

/* Like http_parse_response, but a line may end in a bare LF, as with CGI scripts (RFC 9112 2.2).
 * The head then points into `copy`. */
int rewrite_parse_response(struct slice in, struct buf *copy, struct http_head *head);
/* Appends the head for the client. */
void rewrite_response(const struct http_head *head, const struct lb_answer *how, struct buf *out);

/* A body on its way. */
struct lb_body {
	struct http_body reader;
	struct buf trailers;	/* the owner frees it */
	int is_chunked;		/* for the receiver */
	int is_done;
	uint64_t bytes;		/* so far */
};

void rewrite_body_init(struct lb_body *b, enum http_body_kind kind, uint64_t length);
/* Removes the body's bytes from the front of *in. *send: the content of out, and then those bytes
 * for the receiver; in out, or in the input if no copy is needed. 0, or ERR_INVALID. */
int rewrite_body(struct lb_body *b, struct slice *in, struct buf *out, struct slice *send);
#endif
