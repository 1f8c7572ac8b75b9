/* rewrite.h - what lb reads in a message, and what it changes in every message. Pure. */
#ifndef SB_APPLETS_LB_EXCHANGE_REWRITE_H
#define SB_APPLETS_LB_EXCHANGE_REWRITE_H
#include "applets/lb/routing/origin.h"
#include "applets/lb/routing/router.h"
#include "applets/lb/http/message.h"

enum { REWRITE_ID_MAX = 64 };	/* a request id: a UUID fits */

/* Reads the target (RFC 9112 3.2), and sets the request's HTTP_AUTHORITY and HTTP_TARGET. Returns
 * the length of `host`: in lower case, without a port. ERR_INVALID: a bad host or target, or a path
 * with a segment "..", which would lead out of its route. ERR_UNSUPPORTED: CONNECT. */
int rewrite_read_target(struct http_message *request, char host[ROUTE_HOST_MAX]);
/* Returns the target without its query. */
struct slice rewrite_path(const struct http_message *request);
/* Returns 1 if the path has a segment "..", in a form that some server accepts. */
int rewrite_has_parent(struct slice path);
/* Sets the target, after a '/' if it lacks that. */
void rewrite_set_target(struct http_message *request, struct slice target);
/* Appends the request's whole URL. */
void rewrite_add_url(const struct http_message *request, int is_secure, struct buf *out);
/* Returns 1 if the method allows sending the request twice (RFC 9110 9.2.2). */
int rewrite_is_idempotent(struct slice method);
/* Returns the backend's id in the cookie of that name, or 0. */
uint64_t rewrite_read_cookie(const struct http_message *request, const char *name);

/* What rewrite_fields has seen. */
enum {
	REWRITE_LOGIN = 1,	/* NTLM or Negotiate, which log in a connection (RFC 4559, 6) */
	REWRITE_EVENTS = 2,	/* server-sent events */
	REWRITE_GRPC = 4,
};

/* Drops the fields that concern one connection or the framing, from a head or from trailers. Fields
 * that describe the client, such as X-Forwarded-For, stay only with_claims. */
unsigned rewrite_fields(struct http_message *m, int with_claims);
/* Returns 1 if such a field describes the client, so that only lb and trusted proxies set it. */
int rewrite_is_claim(struct slice name);
/* Compares names of fields as CGI servers do, for which "X_User" is "X-User". */
int rewrite_is_same_name(struct slice a, struct slice b);
/* Removes all fields with such a name, and adds one unless the value is empty. */
void rewrite_set_field(struct http_message *m, struct slice name, struct slice value);
/* Adds what lb knows about the client, unless a trusted proxy has said it. id: a new request id;
 * replaced by a trusted proxy's own. */
void rewrite_add_claims(struct http_message *request, const struct origin *from, int is_secure,
			int is_trusted, char id[REWRITE_ID_MAX + 1], struct buf *scratch);
/* Removes the first bytes of the path, and names them in X-Forwarded-Prefix. */
void rewrite_strip_path(struct http_message *request, size_t prefix_len);
#endif
