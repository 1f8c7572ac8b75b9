/* parse.h - parses the head of an HTTP/1.1 message into slices of the caller's bytes. Pure.
 *
 * Follows RFC 9112 strictly, because attackers smuggle requests where two parsers disagree on the
 * end of a message (RFC 9112 11.2). Lines end in CRLF only; folded lines (5.2), a blank before the
 * colon (5.1), control characters and a second framing are refused. After a refusal, close the
 * connection: the bytes that follow cannot be trusted.
 */
#ifndef SB_HTTP_PARSE_H
#define SB_HTTP_PARSE_H
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

enum {
	HTTP_HEAD_MAX = 16384,	/* start line and headers, unless struct http_room allows more */
	HTTP_HEADERS_MAX = 64,	/* 2 KiB of struct http_head; docker and browsers send less than
				 * 30 */
};

struct http_header {
	struct slice name;
	struct slice value;	/* without the blanks around it */
};

/* How to find the end of the body (RFC 9112 6.3). */
enum http_body_kind {
	HTTP_BODY_NONE,
	HTTP_BODY_LENGTH,	/* content_length bytes, at least one */
	HTTP_BODY_CHUNKED,
	HTTP_BODY_CLOSE,	/* responses only: the body ends with the connection */
};

/* The slices point into the parsed bytes. When those move, parse again. */
struct http_head {
	struct slice method;	/* requests: a token, upper and lower case as sent */
	struct slice target;	/* requests: as sent, visible ASCII; see http/url.h */
	struct slice reason;	/* responses: may be empty */
	int status;		/* responses: 100 .. 599 */
	int minor;		/* HTTP/1.minor: 0 or 1 */
	int keep_alive;		/* 1 if the sender allows another message on the connection (RFC
				 * 9112 9.3) */
	int chunked;		/* 1 if Transfer-Encoding: chunked */
	int has_length;		/* 1 if the message has a Content-Length */
	uint64_t content_length;
	int expect_continue;	/* requests 1.1: 1 if Expect: 100-continue (RFC 9110 10.1.1) */
	struct slice upgrade;	/* the Upgrade header, if Connection names it, else empty (9110
				 * 7.8) */
	unsigned header_count;
	struct http_header headers[HTTP_HEADERS_MAX];
};

/*
 * Parses the head at the start of `in`. seen: the length of `in` at the previous call that returned
 * ERR_MORE (0 at first), so that bytes are not scanned again when a head arrives slowly. Writes
 * *head on success only. Skips one empty line before a request line (RFC 9112 2.2).
 *
 * Returns the number of bytes consumed (> 0, with the empty line); the body follows them. Or:
 *	ERR_MORE	the head is not complete (a forbidden byte is reported at once, other
 *			errors when the head is complete, so the result depends on the bytes alone)
 *	ERR_LIMIT	the head exceeds HTTP_HEAD_MAX or HTTP_HEADERS_MAX
 *	ERR_UNSUPPORTED	a version other than 1.x, or a transfer coding other than chunked
 *	ERR_INVALID	anything else, for example: no Host (1.1) or two; Content-Length with
 *			Transfer-Encoding; two different Content-Lengths, or a signed one,
 *			blank or too large; Transfer-Encoding in 1.0
 */
int http_parse_request(struct slice in, size_t seen, struct http_head *head);
int http_parse_response(struct slice in, size_t seen, struct http_head *head);
/* Like http_parse_request, with head_max in place of HTTP_HEAD_MAX. */
int http_parse_long_request(struct slice in, size_t seen, size_t head_max, struct http_head *head);

/* For a proxy, which passes the heads of other people's programs: its own limits, and memory for
 * the headers. */
struct http_room {
	struct http_header *headers;
	unsigned headers_max;
	size_t head_max;
};

/* Like the two above, but the headers go to `room` instead of head->headers. They also accept what
 * a proxy can repair or pass without doubt: bytes above 127 in a target, a status up to 999, and a
 * response with both framings, which counts as chunked and as the connection's last. */
int http_parse_passing_request(struct slice in, size_t seen, const struct http_room *room,
			       struct http_head *head);
int http_parse_passing_response(struct slice in, const struct http_room *room,
				struct http_head *head);

/* Returns how a request's body ends: NONE, LENGTH or CHUNKED. */
enum http_body_kind http_request_body(const struct http_head *head);

/*
 * Returns how a response's body ends. method: the request's method. Responses to HEAD, and 1xx, 204
 * and 304, have no body, whatever their headers say.
 */
enum http_body_kind http_response_body(const struct http_head *head, struct slice method);

/* Returns the value of the first header with that name (any case), or the empty slice. */
struct slice http_head_find(const struct http_head *head, const char *name);

/* Returns the weight, 0 to 1000, that the Accept headers give exactly this media type (RFC 9110,
 * 12.5.1); 0 if they do not name it. */
int64_t http_head_accepts(const struct http_head *head, const char *type);

/* Returns 1 if a comma-separated list contains the token (any case), as in Connection: a, b. */
int http_list_has(struct slice list, const char *token);

/* Returns 1 if s is a valid token (RFC 9110 5.6.2): not empty, and only allowed characters. */
int http_is_token(struct slice s);
#endif
