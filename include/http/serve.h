/* serve.h - the server's end of one HTTP connection. Pure.
 *
 * Turns received bytes into requests, and replies into bytes to send. Handles one request at a
 * time: it parses the next one, pipelined or not, when the reply to the first is complete.
 *
 * The driver's part:
 *
 *	readable:	if (http_serve_wants(s)) read at most HTTP_SERVE_READ_MAX bytes,
 *			http_serve_feed(s, bytes, now), then the events
 *	events:		while ((kind = http_serve_next(s, now, &ev)) != HTTP_SERVE_NONE)
 *				HEAD:    http_serve_hijack(s, ...) or nothing
 *				REQUEST: http_serve_reply(s, ...) now or later
 *				ERROR:   nothing (the answer is in the output already)
 *	after a later reply or its last chunk: the events again (a pipelined request)
 *	end of input:	http_serve_eof(s), then the events
 *	writable:	write http_serve_out(s), http_serve_sent(s, n, now)
 *	then:		if (http_serve_finished(s)) close (shut the writing side down first:
 *			otherwise unread bytes make the kernel reset the connection, and the
 *			client may lose the answer)
 *	time:		http_serve_deadline(s); when it has passed http_serve_expire(s, now)
 *
 * An idle connection needs only this struct, no buffer.
 */
#ifndef SB_HTTP_SERVE_H
#define SB_HTTP_SERVE_H
#include <stddef.h>
#include <stdint.h>
#include "base/buf.h"
#include "base/slice.h"
#include "http/chunk.h"
#include "http/parse.h"
#include "http/write.h"

enum {
	HTTP_SERVE_READ_MAX = 65536,	/* bytes in one call of http_serve_feed: one read of the
					 * event loop */
	/* As in Docker's engine. dockerode repeats a request's whole body in the query. */
	HTTP_SERVE_LONG_HEAD_MAX = 1 << 20,
	/* The most that http_serve_hijack appends: a head with a blank added to each header, a
	 * Connection line, and the rest of one feed. */
	HTTP_SERVE_HIJACK_MAX = HTTP_SERVE_LONG_HEAD_MAX + HTTP_SERVE_READ_MAX + 256,
	HTTP_SERVE_HEAD_MS = 10000,	/* from the first byte of a head to its last: ends
					 * connections that send very slowly, even a human with
					 * telnet */
	HTTP_SERVE_BODY_MS = 60000,	/* from the head to the end of the body: 2 MiB at 35 KB/s */
	HTTP_SERVE_IDLE_MS = 300000,	/* between requests; clients keep 90 s or less */
	HTTP_SERVE_WRITE_MS = 60000,	/* without progress while output waits */
};

/* Shared by all connections of a listener, which borrow it. */
struct http_serve_config {
	struct slice headers;	/* added to every reply, each line "Name: value\r\n"; may be
				 * empty */
	size_t body_max;	/* a longer request body is answered with 413 */
	size_t out_max;		/* limit for the bytes of replies that wait to be sent */
	int takes_long_heads;	/* 1: up to HTTP_SERVE_LONG_HEAD_MAX, else HTTP_HEAD_MAX */
	int closing;		/* 1: every reply announces the end of its connection, which is then
				 * closed */
};

struct http_serve {
	const struct http_serve_config *config;	/* private, as all fields */
	struct buf in;		/* head, decoded body, unparsed bytes */
	struct buf out;
	size_t out_sent;
	size_t seen;		/* bytes of the head already scanned */
	size_t head_len;
	size_t body_len;
	struct http_body body;
	uint64_t since_ms;	/* when the present state began */
	uint64_t write_ms;	/* when output was last sent */
	uint8_t state;
	uint8_t keep_alive;
	uint8_t is_head;	/* the request's method is HEAD */
	uint8_t is_old;		/* the request's version is 1.0 */
	uint8_t expects;	/* the client sent Expect: 100-continue */
	uint8_t eof;
	uint8_t chunked;	/* the reply is chunked */
	uint8_t no_body;	/* the reply is sent without a body: HEAD, 204, 304 */
};

enum http_serve_kind {
	HTTP_SERVE_NONE,	/* no event now */
	HTTP_SERVE_HEAD,	/* a head is complete: ev.head */
	HTTP_SERVE_REQUEST,	/* the body is complete too: ev.head, ev.body; the caller must
				 * reply */
	HTTP_SERVE_ERROR,	/* ev.status, ev.why: a bad request; the answer is already in the
				 * output, and the connection will end */
};

/* head and body are valid until the next call other than http_serve_out, _sent and _deadline. */
struct http_serve_event {
	enum http_serve_kind kind;
	struct http_head head;
	struct slice body;
	int status;
	const char *why;
};

void http_serve_init(struct http_serve *s, const struct http_serve_config *config, uint64_t now_ms);
void http_serve_done(struct http_serve *s);

/* Returns 1 if the connection can take bytes, 0 while a request is being answered: do not read
 * then. */
int http_serve_wants(const struct http_serve *s);
/* Returns 1 between two requests, if nothing of the next one has arrived and no output waits: the
 * connection may be closed at any time (RFC 9112 9.5). */
int http_serve_idle(const struct http_serve *s);
/* Takes at most HTTP_SERVE_READ_MAX bytes, only while http_serve_wants. First take all events. */
void http_serve_feed(struct http_serve *s, struct slice bytes, uint64_t now_ms);
/* Takes note that the client will send no more. Then take the events: complete requests are still
 * answered, and after that the connection is finished. */
void http_serve_eof(struct http_serve *s);
/* Returns the next event and its kind, and writes the fields of ev that the kind has. After
 * HTTP_SERVE_HEAD, pass the same ev again: its head is still needed. */
enum http_serve_kind http_serve_next(struct http_serve *s, uint64_t now_ms,
				     struct http_serve_event *ev);

/*
 * Hands the connection over to another server. Allowed right after HTTP_SERVE_HEAD, and while a
 * reply to HTTP_SERVE_REQUEST is owed. Appends to `out` what to send to that server: the head
 * (http_write_forward) and all bytes after it (HTTP_SERVE_HIJACK_MAX; a body that was collected may
 * add more). Afterwards send the rest of http_serve_out (replies to earlier requests) before
 * anything that the other server answers; do not feed any more bytes; free with http_serve_done.
 * head: ev.head.
 */
void http_serve_hijack(struct http_serve *s, const struct http_head *head, struct buf *out);
/* The head of the request that a reply is owed to; borrowed as ev.head. */
void http_serve_head(const struct http_serve *s, struct http_head *head);

/*
 * Answers the request. Copies the reply. After HTTP_SERVE_REQUEST; or after HTTP_SERVE_HEAD, to
 * refuse a request without reading its body: the connection is then closed after the reply. With
 * more = 1, http_serve_chunk must follow.
 * 0, or ERR_LIMIT: out_max is exceeded; the connection is finished, close it.
 */
int http_serve_reply(struct http_serve *s, const struct http_reply *reply, uint64_t now_ms);
/* Sends the next piece of a reply that began with more = 1; more = 0 ends the reply. Errors as
 * above. */
int http_serve_chunk(struct http_serve *s, struct slice piece, int more, uint64_t now_ms);

/* Returns the bytes to write, valid until the next call; empty: nothing. */
struct slice http_serve_out(const struct http_serve *s);
/* Takes note that the first n bytes of http_serve_out are written. */
void http_serve_sent(struct http_serve *s, size_t n, uint64_t now_ms);
/* Returns 1 if everything is sent and no further request can follow: close the connection. */
int http_serve_finished(const struct http_serve *s);

/* Returns when to call http_serve_expire, in the caller's milliseconds; 0: never. */
uint64_t http_serve_deadline(const struct http_serve *s);
/* Ends what has timed out; does nothing before the deadline. Answers an incomplete request with
 * 408; finishes an idle connection, and a connection whose client does not read. */
void http_serve_expire(struct http_serve *s, uint64_t now_ms);

/* Returns the bytes of the incoming request and of the replies that wait to be sent. */
size_t http_serve_bytes(const struct http_serve *s);
/* Frees those bytes, because the driver has no memory left. Answers an incomplete request with 503
 * and then finishes the connection; finishes any other connection at once. */
void http_serve_shed(struct http_serve *s, uint64_t now_ms);
#endif
