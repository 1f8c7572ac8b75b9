/* fetch.h - the client's end of one HTTP connection. Pure.
 *
 *	http_fetch_init(f, body_max)
 *	http_fetch_start(f, &request, collect)
 *	writable:	write http_fetch_out(f), http_fetch_sent(f, n)
 *	readable:	http_fetch_feed(f, bytes), or http_fetch_eof(f) at the end, then
 *			while ((kind = http_fetch_next(f, &ev)) != HTTP_FETCH_NONE) ...
 *	after DONE:	http_fetch_start again if http_fetch_reusable(f), else close
 *
 * Time limits are the caller's.
 */
#ifndef SB_HTTP_FETCH_H
#define SB_HTTP_FETCH_H
#include <stddef.h>
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/slice.h"
#include "http/chunk.h"
#include "http/parse.h"
#include "http/write.h"

enum {
	HTTP_FETCH_READ_MAX = 65536,	/* bytes in one call of http_fetch_feed: one read of the
					 * event loop */
	HTTP_FETCH_INTERIM_MAX = 16,	/* 1xx responses before the answer */
};

enum http_fetch_mode {
	HTTP_FETCH_WHOLE,	/* the body comes with DONE, at most body_max bytes */
	HTTP_FETCH_PIECES,	/* the body comes as it arrives; no maximum */
};

/* GET requests that follow another request at once (RFC 9112 9.3.2), and their answers. */
struct http_followers {
	struct http_follower {
		struct slice target;
		int status;		/* out, as the body */
		struct slice body;
	} *items;
	uint32_t count;
	struct slice headers;	/* of each request, as in struct http_request */
	uint32_t answered;	/* out: how many of the first items have an answer */
	struct arena *arena;	/* gets the bodies */
};

struct http_fetch {
	struct buf in;		/* private, as all fields */
	struct buf out;
	size_t out_sent;
	size_t body_max;
	size_t seen;
	size_t head_len;
	size_t body_len;	/* WHOLE: decoded bytes behind the head */
	size_t taken;		/* PIECES: bytes that were returned, and are removed at the next
				 * call */
	struct http_followers *followers;
	struct http_follower *follower;	/* whose answer is being read, or NULL */
	struct http_body body;
	enum http_fetch_mode mode;
	uint8_t state;
	uint8_t eof;
	uint8_t is_head;	/* the request's method is HEAD */
	uint8_t wants_upgrade;
	uint8_t keep_alive;
	uint8_t interim;
};

enum http_fetch_kind {
	HTTP_FETCH_NONE,	/* no event: feed more bytes */
	HTTP_FETCH_HEAD,	/* ev.head: the final response (never 1xx, except a requested
				 * 101) */
	HTTP_FETCH_PIECE,	/* ev.body: part of the body (PIECES only), never empty */
	HTTP_FETCH_DONE,	/* the response is complete. WHOLE: ev.head, ev.body; PIECES:
				 * neither */
	HTTP_FETCH_RAW,		/* after a 101: ev.body = the bytes after the head, may be empty;
				 * from here on the connection uses the new protocol */
	HTTP_FETCH_ERROR,	/* ev.err, ev.why: close the connection */
};

/* head and body are valid until the next call other than http_fetch_out and http_fetch_sent. */
struct http_fetch_event {
	enum http_fetch_kind kind;
	struct http_head head;
	struct slice body;
	uint64_t chunk_left;	/* PIECE: as http_body_chunk_left */
	int err;		/* ERR_INVALID, ERR_UNSUPPORTED, ERR_LIMIT, ERR_IO (the connection
				 * ended early) */
	const char *why;
};

void http_fetch_init(struct http_fetch *f, size_t body_max);
void http_fetch_done(struct http_fetch *f);

/*
 * Begins an exchange; copies the request. Call it only after http_fetch_init, or when
 * http_fetch_reusable returns 1. The output buffer grows to the request's size.
 */
void http_fetch_start(struct http_fetch *f, const struct http_request *request,
		      enum http_fetch_mode mode);

/* After http_fetch_start with HTTP_FETCH_WHOLE: also sends these requests, which are borrowed. The
 * events stay those of the first request. After its DONE, go on feeding and calling http_fetch_next
 * while http_fetch_is_followed. An error or a status from 500 on leaves the rest unanswered. */
void http_fetch_follow(struct http_fetch *f, struct http_followers *followers);
int http_fetch_is_followed(const struct http_fetch *f);

/* Returns the bytes to write, valid until the next call; empty: nothing. */
struct slice http_fetch_out(const struct http_fetch *f);
void http_fetch_sent(struct http_fetch *f, size_t n);

/* Takes at most HTTP_FETCH_READ_MAX bytes. First take all events, until HTTP_FETCH_NONE. */
void http_fetch_feed(struct http_fetch *f, struct slice bytes);
/* Takes note that the server closed the connection; the next events tell whether the response was
 * complete. */
void http_fetch_eof(struct http_fetch *f);
/* Returns the next event and its kind. After DONE, RAW or ERROR only NONE follows. */
enum http_fetch_kind http_fetch_next(struct http_fetch *f, struct http_fetch_event *ev);

/* Returns 1 after DONE if the connection can carry another exchange. */
int http_fetch_reusable(const struct http_fetch *f);
#endif
