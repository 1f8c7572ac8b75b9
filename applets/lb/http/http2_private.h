/* http2_private.h - shared by the two files that implement http2.h. Pure. */
#ifndef SB_APPLETS_LB_HTTP_HTTP2_PRIVATE_H
#define SB_APPLETS_LB_HTTP_HTTP2_PRIVATE_H
#include <nghttp2/nghttp2.h>
#include "applets/lb/http/http2.h"

/* For SYSTEM_LIBS=1 on Debian 12. The later names differ only in not using ssize_t. */
#if NGHTTP2_VERSION_NUM < 0x013c00
#define nghttp2_ssize				     ssize_t
#define nghttp2_data_provider2			     nghttp2_data_provider
#define nghttp2_session_callbacks_set_send_callback2 nghttp2_session_callbacks_set_send_callback
#define nghttp2_session_mem_recv2		     nghttp2_session_mem_recv
#define nghttp2_submit_request2			     nghttp2_submit_request
#define nghttp2_submit_response2		     nghttp2_submit_response
#endif

/* Of HTTP2_BUDGET. */
enum {
	COST_FRAME = 1,
	COST_RESET = 10,
	COST_LARGE_HEAD = 100,
	GAIN_DATA = 4,
	GAIN_RESPONSE = 10,
	GAIN_EVERY_MS = 2,
};

struct http2_stream {
	struct http_stream stream;
	struct http2_shared *shared;
	struct http2 *connection; /* NULL: it has ended */
	struct http2_stream *next, *previous; /* in the connection; next: or among the spares */
	size_t in_at, out_at; /* bytes of `in` and `out` that are used up */
	size_t held;
	size_t dropped; /* bytes of the request that came after the whole response */
	uint64_t begin_ms; /* the connection's budget_ms then */
	int32_t id;
	int error; /* for `read`, once is_closed */
	uint32_t heads_waiting; /* submitted, and not produced yet */
	uint8_t is_owned, is_closed; /* is_closed: nghttp2 has let go */
	uint8_t has_interim, has_head, has_trailers; /* received, and not read yet */
	uint8_t is_in_begun, is_in_done, is_in_read; /* the final head; the end; the end is read */
	uint8_t is_out_begun, is_out_done; /* the same two, written */
	uint8_t is_refusal; /* a response with a status from 300 */
	uint8_t is_deferred, is_wide, is_too_large;
	uint8_t is_head_request, is_sent, is_reused;
	/* A spare keeps these. */
	struct http_message interim, head, trailers, out_trailers;
	struct buf in, out;
};

struct http2 {
	struct http2_config config;
	nghttp2_session *session;
	struct http2_stream *first, *last;
	struct http2_stream *first_new; /* a server: it and all after it wait for http2_accept */
	uint32_t open, owned, wide; /* numbers of streams */
	struct http_message reading; /* the block of fields that is arriving */
	struct buf cookies; /* its crumbs, joined (RFC 9113 8.2.3) */
	size_t reading_bytes;
	uint32_t reading_fields;
	struct buf *out; /* during http2_produce */
	size_t enough;
	int64_t budget;
	uint64_t budget_ms;
	int error; /* of http2_feed: nghttp2 may only be freed */
	uint8_t has_told_error, is_connected, has_heard, is_draining, is_finishing;
	uint8_t has_moved; /* during http2_produce */
};

/* ---- http2.c ---- */

/* Updates the stream's part of `held`, after a buffer has grown. */
void http2_count_stream(struct http2_stream *s);
void http2_wake_owner(const struct http2_stream *s);
/* Notes that nghttp2 has let go of the stream; frees it unless it has an owner. */
void http2_close_stream(struct http2_stream *s, int error);
/* Returns the connection, if nghttp2 still has the stream and works; else NULL. */
struct http2 *http2_find_connection(const struct http2_stream *s);
void http2_reset(struct http2 *h, int32_t id, uint32_t code);
/* Appends to a buffer whose first *at bytes are used up. */
void http2_append(struct buf *b, size_t *at, struct slice bytes);
void http2_gain(struct http2 *h, int64_t n);

/* ---- http2_send.c ---- */

/* The `write` of a stream. */
void http2_send_piece(struct http_stream *stream, const struct http_piece *piece);
void http2_send_set_callbacks(nghttp2_session_callbacks *calls);
#endif
