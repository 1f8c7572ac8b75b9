/* http2.h - a connection of HTTP/2 (RFC 9113) as streams of stream.h, on top of nghttp2. Pure.
 *
 * In each round: http2_feed the received bytes; as a server, http2_accept the new requests; then
 * send what http2_produce gives. Feed no server while its bytes wait: that bounds its answers.
 *
 * Flow control is for each stream. Its window opens only when its owner reads, and the connection's
 * window is always open, so a stalled stream delays no other. A stream holds at most one window of
 * received bytes, and one written piece.
 *
 * A client has a budget for frames that cost us work and bring no response, such as resets, pings,
 * ignored frames and oversized heads. Responses, data and time refill it.
 *
 * The budget allows about 400 early resets or 5,000 other such frames at once, and then a tenth of
 * that each second. A client that exceeds it, or sends a head above 128 KiB, loses its connection.
 */
#ifndef SB_APPLETS_LB_HTTP_HTTP2_H
#define SB_APPLETS_LB_HTTP_HTTP2_H
#include "applets/lb/http/http2_heap.h"
#include "applets/lb/http/stream.h"

/* The start of HTTP/2's connection preface, up to where an HTTP/1 parser would end the request
 * head. */
#define HTTP2_PREFACE "PRI * HTTP/2.0\r\n\r\n"

enum {
	HTTP2_STREAMS_MAX = 128, /* open at once; RFC 9113 6.5.2 recommends at least 100 */
	HTTP2_WINDOW = 65535, /* a stream's initial window: the protocol's default */
	/* a busy stream's window: 20 MB/s with a round trip of 50 ms */
	HTTP2_WIDE_WINDOW = 1 << 20,
	HTTP2_WIDE_MAX = 4, /* the most streams with a wide window */
	HTTP2_BUDGET = 5000, /* a ping costs 1, a reset before the response 10 */
	HTTP2_PIECE_MAX = 64 << 10, /* the most data that one read returns */
};

struct http2;

/* What the connections of a thread share. Zero it, and set `held`. */
struct http2_shared {
	size_t *held; /* counts the heap bytes of connections and streams */
	struct http2_stream *spares; /* private from here on */
	uint32_t spare_count;
	struct buf fields;
	struct http2_heap heap;
};

struct http2_config {
	struct http2_shared *shared;
	/* Announces frames to produce, or a stream's end. Must not use the connection. */
	void (*wake)(void *context);
	void *context;
	uint32_t streams_max; /* the most open streams; at most HTTP2_STREAMS_MAX */
	int is_server;
	int is_secure; /* for a client: its requests use the scheme https */
};

void http2_shared_done(struct http2_shared *shared);
struct http2 *http2_new(const struct http2_config *config);
/* Frees the connection. A stream that has an owner stays allocated, but broken, until its `end` is
 * called. Its `read` returns the bytes already received, and then `error`. */
void http2_free(struct http2 *h, int error);

/* Takes all received bytes. ERR_INVALID: not HTTP/2, or against its rules. ERR_LIMIT: a flood.
 * After an error, produce once more, and close. */
[[nodiscard]] int http2_feed(struct http2 *h, struct slice bytes, uint64_t now_ms);
/* Appends frames, until `out` has at least `enough` bytes or none waits. Returns true if some have
 * data. */
bool http2_produce(struct http2 *h, struct buf *out, size_t enough);
/* Returns true if the connection has nothing left to do, and must be closed. */
bool http2_is_over(const struct http2 *h);
/* Returns true if it has no stream, also no finished one with bytes left to send. */
bool http2_is_idle(const struct http2 *h);
/* http2_owned returns the number of streams that have an owner. http2_find_owner returns one of
 * these owners, or NULL. */
uint32_t http2_owned(const struct http2 *h);
void *http2_find_owner(const struct http2 *h);
/* The first function returns the heap bytes of one stream. The second returns those of all streams,
 * their owners and a partly received head. */
size_t http2_weigh_stream(const struct http_stream *stream);
size_t http2_weigh(const struct http2 *h, size_t (*weigh_owner)(const void *owner));

/* A server: returns true if a request waits for http2_accept. */
bool http2_has_new(const struct http2 *h);
/* A server: returns the stream of the next new request, with its first piece, or NULL. The request
 * has its authority in the field "host". *is_too_large: the head exceeds the limits of message.h,
 * and is incomplete. */
struct http_stream *http2_accept(struct http2 *h, struct http_piece *first, int *is_too_large);
/* For a server: tells the client to send new requests elsewhere. Requests in flight are still
 * served until the client confirms (RFC 9113 6.8). */
void http2_drain(struct http2 *h);
/* Accepts no further stream. The connection is over when the open ones have ended. */
void http2_finish(struct http2 *h);

/* A client: notes that the server has accepted the connection. Produce nothing before. */
void http2_note_connected(struct http2 *h);
/* A client: returns a stream to which the caller writes a request at once; NULL if the connection
 * is full or ending. */
struct http_stream *http2_request(struct http2 *h);
#endif
