/*
 * Implements http2.h. nghttp2 checks frames, fields and Content-Length; this file buffers bodies,
 * and sets the limits.
 *
 * A stream has two holders, its owner and nghttp2, and is freed when both have let go. Callbacks of
 * nghttp2 only store and wake: they never call into an owner's logic.
 */
#include "applets/lb/http/http2.h"
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include "base/err.h"
#include "base/mem.h"

/* For SYSTEM_LIBS=1 on Debian 12. The later names differ only in not using ssize_t. */
#if NGHTTP2_VERSION_NUM < 0x013c00
#define nghttp2_ssize				     ssize_t
#define nghttp2_data_provider2			     nghttp2_data_provider
#define nghttp2_session_callbacks_set_send_callback2 nghttp2_session_callbacks_set_send_callback
#define nghttp2_session_mem_recv2		     nghttp2_session_mem_recv
#define nghttp2_submit_request2			     nghttp2_submit_request
#define nghttp2_submit_response2		     nghttp2_submit_response
#endif

/* Costs and gains, in the units of HTTP2_BUDGET. */
enum {
	COST_FRAME = 1,
	COST_RESET = 10,
	COST_LARGE_HEAD = 100,
	GAIN_DATA = 4,
	GAINFUL_BYTES = 256, /* a smaller DATA frame earns only its own cost */
	GAIN_RESPONSE = 10,
	GAIN_EVERY_MS = 2,
};

struct http2_stream {
	struct http_stream stream;
	struct http2_shared *shared;
	struct http2 *connection; /* NULL after the connection has ended */
	/* the connection's list; `next` also links the spare streams */
	struct http2_stream *next, *previous;
	size_t in_at, out_at; /* bytes of `in` and `out` that are used up */
	size_t held;
	size_t dropped; /* bytes of the request that came after the whole response */
	uint64_t begin_ms; /* the connection's budget_ms when the stream began */
	int32_t id;
	int error; /* for `read`, once is_closed */
	uint32_t heads_waiting; /* submitted, and not produced yet */
	uint8_t is_owned, is_closed; /* is_closed: nghttp2 has released the stream */
	uint8_t has_interim, has_head, has_trailers; /* received, and not read yet */
	/* final head received; end received; end read by the owner */
	uint8_t is_in_begun, is_in_done, is_in_read;
	uint8_t is_out_begun, is_out_done; /* final head written; end written */
	uint8_t is_refusal; /* a response with a status from 300 */
	uint8_t is_deferred, is_wide, is_too_large;
	uint8_t is_head_request, is_sent, is_reused;
	/* The buffers below are kept when the stream becomes a spare. */
	struct http_message interim, head, trailers, out_trailers;
	struct buf in, out;
};

enum { FRAME_HEAD_BYTES = 9, CLIENT_MAGIC_BYTES = 24 };

/* nghttp2 has no callback for the frames that it ignores, such as those of an unknown type or for a
 * closed stream. This follows the frames' lengths, so that the budget pays for those, too. */
struct frame_count {
	uint32_t skipped; /* bytes that remain until the next frame header */
	/* bytes received of the current frame header, and its length field */
	uint32_t head_bytes, length;
	/* frame headers received that no callback has reported, and that are not charged to the
	 * budget yet */
	uint32_t unpaid;
};

struct http2 {
	struct http2_config config;
	nghttp2_session *session;
	struct http2_stream *first, *last;
	/* for a server: the first of the streams that wait for http2_accept */
	struct http2_stream *first_new;
	/* numbers of streams that are open, that have an owner, and that have a wide window */
	uint32_t open, owned, wide;
	struct http_message reading; /* the block of fields that is arriving */
	struct buf cookies; /* the Cookie fields of `reading`, joined (RFC 9113 8.2.3) */
	size_t reading_bytes;
	uint32_t reading_fields;
	struct buf *out; /* the output buffer, during http2_produce */
	size_t enough;
	int64_t budget;
	uint64_t budget_ms;
	struct frame_count frames;
	int error; /* the error of http2_feed; after it, the session may only be freed */
	uint8_t has_told_error, is_connected, has_heard, is_draining, is_finishing;
	uint8_t has_moved; /* body data was produced during this http2_produce */
};

enum {
	/* nghttp2's memory, with its frame buffer and both header tables */
	SESSION_BYTES = 28 << 10,
	CONNECTION_WINDOW = 1 << 30,
	/* the limit of a body buffer; flow control stays below it */
	BODY_MAX = 4 * HTTP2_WIDE_WINDOW,
	/* A stream that is reset after this time has probably reached its deadline, and is not part
	 * of a flood. The limit on open streams bounds the rate of such resets. */
	PATIENT_MS = 250,
	SPARES_MAX = 256, /* freed streams that are kept for reuse */
	SPARE_BYTES = 8192, /* the largest buffers that a spare stream keeps */
};

static const struct http_stream_kind http2_kind;

/* ---- streams ---- */

static size_t bytes_of_h2_stream(const struct http2_stream *s)
{
	return s->interim.bytes.capacity + s->head.bytes.capacity + s->trailers.bytes.capacity +
	       s->out_trailers.bytes.capacity + s->in.capacity + s->out.capacity;
}

/* Updates the stream's share of shared->held, the count of heap bytes, after a buffer has grown. */
static void count_h2_stream(struct http2_stream *s)
{
	size_t now = 2 * sizeof(*s) + bytes_of_h2_stream(s); /* nghttp2 has a struct, too */

	*s->shared->held += now - s->held;
	s->held = now;
}

static struct http2_stream *new_h2_stream(struct http2 *h)
{
	struct http2_shared *shared = h->config.shared;
	struct http2_stream *s = shared->spares;

	if (s) {
		shared->spares = s->next;
		shared->spare_count--;
		memset(s, 0, offsetof(struct http2_stream, interim));
	} else {
		s = mem_new(sizeof(*s));
		message_init(&s->interim);
		message_init(&s->head);
		message_init(&s->trailers);
		message_init(&s->out_trailers);
		buf_init(&s->in, BODY_MAX);
		buf_init(&s->out, BODY_MAX);
	}
	s->stream.kind = &http2_kind;
	s->shared = shared;
	s->connection = h;
	s->begin_ms = h->budget_ms;
	s->previous = h->last;
	*(h->last ? &h->last->next : &h->first) = s;
	h->last = s;
	h->open++;
	return s;
}

static void destroy_h2_stream(struct http2_stream *s)
{
	message_done(&s->interim);
	message_done(&s->head);
	message_done(&s->trailers);
	message_done(&s->out_trailers);
	buf_done(&s->in);
	buf_done(&s->out);
	mem_free(s);
}

static void free_h2_stream(struct http2_stream *s)
{
	struct http2_shared *shared = s->shared;
	struct http2 *h = s->connection;

	if (h) {
		*(s->previous ? &s->previous->next : &h->first) = s->next;
		*(s->next ? &s->next->previous : &h->last) = s->previous;
		h->wide -= s->is_wide;
		if (h->first_new == s)
			h->first_new = s->next;
	}
	*shared->held -= s->held;
	if (shared->spare_count == SPARES_MAX || bytes_of_h2_stream(s) > SPARE_BYTES) {
		destroy_h2_stream(s);
		return;
	}
	buf_reset(&s->in);
	buf_reset(&s->out);
	buf_reset(&s->out_trailers.bytes);
	s->next = shared->spares;
	shared->spares = s;
	shared->spare_count++;
}

static void wake_h2_owner(const struct http2_stream *s)
{
	if (s->is_owned && s->stream.wake)
		s->stream.wake(s->stream.owner);
}

/* Notes that nghttp2 has let go of the stream; frees it unless it has an owner. */
static void close_h2_stream(struct http2_stream *s, int error)
{
	if (!s->is_closed) {
		s->is_closed = 1;
		s->error = error;
		s->connection->open--;
	}
	if (s->is_owned)
		wake_h2_owner(s);
	else
		free_h2_stream(s);
}

/* Returns the connection, if nghttp2 still has the stream and works; else NULL. */
static struct http2 *find_h2_connection(const struct http2_stream *s)
{
	return s->is_closed || s->connection->error ? NULL : s->connection;
}

static void reset_h2_stream(struct http2 *h, int32_t id, uint32_t code)
{
	/* allocation cannot fail */
	(void)nghttp2_submit_rst_stream(h->session, NGHTTP2_FLAG_NONE, id, code);
}

/* Appends to a buffer whose first *at bytes are used up. */
static void append_h2_bytes(struct buf *b, size_t *at, struct slice bytes)
{
	if (*at && *at >= b->len - *at) {
		buf_consume(b, *at);
		*at = 0;
	}
	buf_add_slice(b, bytes);
}

/* ---- receiving ---- */

static void gain_budget(struct http2 *h, int64_t n)
{
	h->budget = h->budget + n < HTTP2_BUDGET ? h->budget + n : HTTP2_BUDGET;
}

/* Charges n to the client's budget against floods. Returns 0, or nghttp2's callback failure if the
 * budget is exhausted. */
static int spend_budget(struct http2 *h, int64_t n)
{
	h->budget -= h->config.is_server ? n : 0;
	return h->budget < 0 ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static void count_h2_frames(struct frame_count *c, struct slice bytes)
{
	while (bytes.len > c->skipped) {
		bytes = slice_skip(bytes, c->skipped);
		c->skipped = 0;
		if (c->head_bytes < 3)
			c->length = c->length << 8 | (uint8_t)*bytes.data;
		bytes = slice_skip(bytes, 1);
		if (++c->head_bytes == FRAME_HEAD_BYTES)
			*c = (struct frame_count){ .skipped = c->length, .unpaid = c->unpaid + 1 };
	}
	c->skipped -= (uint32_t)bytes.len;
}

/* Charges the frames that nghttp2 ignored to the client's budget against floods. Returns nghttp2's
 * callback failure if the budget is exhausted. */
static int pay_for_ignored_frames(struct http2 *h)
{
	const uint32_t count = h->frames.unpaid;

	h->frames.unpaid = 0;
	return count ? spend_budget(h, (int64_t)count * COST_FRAME) : 0;
}

static int on_h2_frame_begins(nghttp2_session *session, const nghttp2_frame_hd *head, void *context)
{
	struct http2 *h = context;

	(void)session;
	(void)head;
	h->frames.unpaid -= h->frames.unpaid > 0;
	return spend_budget(h, COST_FRAME);
}

static int on_h2_invalid_frame(nghttp2_session *session, const nghttp2_frame *frame, int error,
			       void *context)
{
	(void)session;
	(void)frame;
	(void)error;
	return spend_budget(context, COST_RESET);
}

static int on_h2_fields_begin(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct http2 *h = context;

	(void)session;
	(void)frame;
	message_reset(&h->reading);
	buf_reset(&h->cookies);
	h->reading.version = 20;
	h->reading_bytes = h->reading_fields = 0;
	return 0;
}

static bool is_reading_too_much(const struct http2 *h)
{
	return h->reading_bytes > MESSAGE_HEAD_MAX || h->reading_fields > MESSAGE_FIELDS_MAX;
}

static void take_h2_field(struct http2 *h, struct slice name, struct slice value)
{
	struct http_message *m = &h->reading;
	uint64_t status;

	if (slice_is(name, ":method")) {
		message_set_part(m, HTTP_METHOD, value);
	} else if (slice_is(name, ":path")) {
		message_set_part(m, HTTP_TARGET, value);
	} else if (slice_is(name, ":authority")) {
		/* added first, so it overrides a Host field */
		message_add(m, SLICE("host"), value);
	} else if (slice_is(name, ":status") && slice_to_u64(value, 999, &status) == 0) {
		m->status = (uint16_t)status;
	} else if (slice_is(name, "cookie")) {
		buf_add_str(&h->cookies, h->cookies.len ? "; " : "");
		buf_add_slice(&h->cookies, value);
	} else if (name.data[0] != ':') {
		if (slice_is(name, "content-length"))
			m->has_length = slice_to_u64(value, INT64_MAX, &m->length) == 0;
		message_add(m, name, value);
	}
}

static int on_h2_field(nghttp2_session *session, const nghttp2_frame *frame, nghttp2_rcbuf *key,
		       nghttp2_rcbuf *content, uint8_t flags, void *context)
{
	nghttp2_vec first = nghttp2_rcbuf_get_buf(key), second = nghttp2_rcbuf_get_buf(content);
	struct slice name = { (const char *)first.base, first.len };
	struct slice value = { (const char *)second.base, second.len };
	struct http2 *h = context;
	int is_crumb = slice_is(name, "cookie");

	(void)session;
	(void)frame;
	(void)flags;
	h->reading_bytes += value.len + (is_crumb ? 2 : name.len + 4); /* as in HTTP/1 */
	h->reading_fields += !is_crumb && name.data[0] != ':';
	if (!is_reading_too_much(h))
		take_h2_field(h, name, slice_trim(value));
	if (h->reading_bytes <= (size_t)2 * MESSAGE_HEAD_MAX)
		return 0;
	h->budget = -1; /* one compressed byte can expand to a 4 KiB field, so stop decoding */
	return NGHTTP2_ERR_CALLBACK_FAILURE;
}

/* Returns true if a response's status is below 100. nghttp2 does not refuse such a status, but
 * treats it as a final one. */
static bool has_wrong_status(const struct http2 *h, const struct http2_stream *s)
{
	return !h->config.is_server && !s->is_in_begun && h->reading.status < 100;
}

/* Gives a complete block of fields to its stream. */
static void take_h2_fields(struct http2 *h, struct http2_stream *s, int is_end)
{
	struct http_message *m = &h->reading;

	if (h->cookies.len)
		message_add(m, SLICE("cookie"), buf_slice(&h->cookies));
	if (s->is_in_begun) {
		message_swap(&s->trailers, m);
		s->has_trailers = 1;
	} else if (m->status && m->status < 200) {
		message_swap(&s->interim, m);
		s->has_interim = 1;
	} else {
		m->has_body = m->status ?
				      !s->is_head_request && m->status != 204 && m->status != 304 :
				      !is_end;
		message_swap(&s->head, m);
		s->has_head = s->is_in_begun = 1;
	}
	if (m->bytes.capacity + h->cookies.capacity > SPARE_BYTES) {
		message_done(m);
		buf_done(&h->cookies);
	}
	count_h2_stream(s);
}

/* Refills the client's budget against floods once for each DATA frame, even if the frame arrived in
 * several pieces. */
static void gain_for_data(struct http2 *h, size_t payload_bytes)
{
	if (payload_bytes)
		gain_budget(h, payload_bytes < GAINFUL_BYTES ? COST_FRAME : GAIN_DATA);
}

static int on_h2_frame(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct http2 *h = context;
	int32_t id = frame->hd.stream_id;
	int has_fields = frame->hd.type == NGHTTP2_HEADERS;
	int is_end = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
	struct http2_stream *s;

	h->has_heard = 1;
	if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) &&
	    h->is_draining)
		http2_finish(h);
	if (!has_fields && frame->hd.type != NGHTTP2_DATA)
		return 0;
	if (!has_fields)
		gain_for_data(h, frame->hd.length - frame->data.padlen);
	s = nghttp2_session_get_stream_user_data(session, id);
	if (!s && has_fields && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
		s = new_h2_stream(h);
		s->id = id;
		s->is_too_large = (uint8_t)is_reading_too_much(h);
		h->first_new = h->first_new ? h->first_new : s;
		/* cannot fail, because the stream is open */
		(void)nghttp2_session_set_stream_user_data(session, id, s);
	} else if (s && has_fields && (is_reading_too_much(h) || has_wrong_status(h, s))) {
		reset_h2_stream(h, id, NGHTTP2_PROTOCOL_ERROR);
		s = NULL;
	}
	if (s && has_fields)
		take_h2_fields(h, s, is_end);
	if (s) {
		s->is_in_done = is_end != 0;
		wake_h2_owner(s);
	}
	return spend_budget(h, has_fields && is_reading_too_much(h) ? COST_LARGE_HEAD : 0);
}

/* Discards upload data that arrives after the response. Resets the stream once the client has sent
 * so much that it must have seen the response. */
static void drop_late_data(struct http2 *h, struct http2_stream *s, size_t n)
{
	s->dropped += n;
	if (s->dropped > (size_t)2 * HTTP2_WIDE_WINDOW &&
	    nghttp2_session_get_stream_local_close(h->session, s->id) == 1)
		reset_h2_stream(h, s->id, NGHTTP2_NO_ERROR);
	else
		/* allocation cannot fail */
		(void)nghttp2_session_consume_stream(h->session, s->id, n);
}

static int on_h2_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
		      size_t len, void *context)
{
	struct http2_stream *s = nghttp2_session_get_stream_user_data(session, id);

	(void)flags;
	(void)nghttp2_session_consume_connection(session, len); /* allocation cannot fail */
	if (!s || !s->is_in_begun)
		return 0;
	if (!s->is_owned && s->is_out_done) {
		drop_late_data(context, s, len);
		return 0;
	}
	append_h2_bytes(&s->in, &s->in_at, (struct slice){ (const char *)data, len });
	count_h2_stream(s);
	wake_h2_owner(s);
	return s->in.failed ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_h2_stream_closed(nghttp2_session *session, int32_t id, uint32_t code, void *context)
{
	struct http2_stream *s = nghttp2_session_get_stream_user_data(session, id);
	struct http2 *h = context;

	/* An early reset is charged to the client's budget against floods. If that exhausts the
	 * budget, the next frame ends the connection. */
	if (s && s->is_out_begun)
		gain_budget(h, GAIN_RESPONSE);
	else if (!s || h->budget_ms - s->begin_ms < PATIENT_MS)
		(void)spend_budget(h, COST_RESET);
	if (!s)
		return 0;
	if (code == NGHTTP2_REFUSED_STREAM && !s->is_in_begun) {
		s->is_sent = 0;
		s->is_reused = 1;
	} else {
		s->is_reused = 0; /* the server has seen the request */
	}
	close_h2_stream(s, code == NGHTTP2_PROTOCOL_ERROR ? ERR_INVALID : ERR_UNAVAILABLE);
	return 0;
}

/* Lets the peer send as much again as the owner has read. */
static void open_h2_window(struct http2_stream *s, size_t n, bool is_with_head)
{
	struct http2 *h = find_h2_connection(s);

	if (!h || s->is_in_done || !n)
		return;
	(void)nghttp2_session_consume_stream(h->session, s->id, n); /* allocation cannot fail */
	/* Do not widen the window of a new request: it may still wait long for a backend, and its
	 * body would pile up here. */
	const bool is_in_flow = n >= HTTP2_WINDOW / 8 && !(is_with_head && h->config.is_server);

	if (!s->is_wide && h->wide < HTTP2_WIDE_MAX && is_in_flow) {
		s->is_wide = 1;
		h->wide++;
		(void)nghttp2_session_set_local_window_size(h->session, NGHTTP2_FLAG_NONE, s->id,
							    HTTP2_WIDE_WINDOW);
	}
	h->config.wake(h->config.context);
}

static int read_h2_stream(struct http_stream *stream, struct http_piece *piece)
{
	struct http2_stream *s = (struct http2_stream *)stream;
	size_t left = s->in.len - s->in_at, n = left < HTTP2_PIECE_MAX ? left : HTTP2_PIECE_MAX;

	*piece = (struct http_piece){ 0 };
	if (s->has_interim) {
		s->has_interim = 0;
		piece->head = &s->interim;
		return 1;
	}
	if (!s->has_head && !n && (!s->is_in_done || s->is_in_read))
		return s->is_closed ? s->error : 0;
	piece->head = s->has_head ? &s->head : NULL;
	piece->data = n ? (struct slice){ s->in.data + s->in_at, n } : SLICE("");
	piece->is_last = s->is_in_done && n == left;
	piece->trailers = piece->is_last && s->has_trailers ? &s->trailers : NULL;
	s->has_head = 0;
	s->in_at += n;
	s->is_in_read = (uint8_t)piece->is_last;
	open_h2_window(s, n, piece->head != nullptr);
	return 1;
}

static unsigned state_of_h2_stream(struct http_stream *stream)
{
	const struct http2_stream *s = (struct http2_stream *)stream;
	int is_connected = s->is_closed || s->connection->is_connected;
	int is_blocked = !s->is_closed && (s->heads_waiting || s->out_at < s->out.len);

	return STREAM_SHARED | (is_blocked ? STREAM_BLOCKED : 0u) |
	       (s->is_closed ? STREAM_BROKEN : 0u) | (is_connected ? STREAM_CONNECTED : 0u) |
	       (s->is_sent ? STREAM_SENT : 0u) | (s->is_reused ? STREAM_REUSED : 0u);
}

static void end_h2_stream(struct http_stream *stream, enum stream_end how)
{
	struct http2_stream *s = (struct http2_stream *)stream;
	struct http2 *h = s->connection;

	s->is_owned = 0;
	if (h) {
		h->owned--;
		h->config.wake(h->config.context);
	}
	if (s->is_closed)
		free_h2_stream(s);
	else if (h && !h->error && !h->config.is_server)
		reset_h2_stream(h, s->id, NGHTTP2_CANCEL);
	else if (h && !h->error && how == STREAM_ABORT)
		reset_h2_stream(h, s->id, NGHTTP2_INTERNAL_ERROR);
	else if (h && !h->error && !s->is_in_done)
		drop_late_data(h, s, s->in.len - s->in_at);
}

/* ---- sending ----
 *
 * A piece waits in its stream until nghttp2 has a window for it, and then goes straight to the
 * caller's buffer. */

static void add_h2_field(struct buf *list, struct slice name, struct slice value)
{
	nghttp2_nv field = { (uint8_t *)name.data, (uint8_t *)value.data, name.len, value.len,
			     NGHTTP2_NV_FLAG_NONE };

	buf_add(list, &field, sizeof(field));
}

static struct buf *begin_h2_fields(struct http2 *h)
{
	struct buf *list = &h->config.shared->fields;

	if (!list->max)
		buf_init(list, MESSAGE_BYTES_MAX * sizeof(nghttp2_nv));
	buf_reset(list);
	return list;
}

/* Completes a list with the message's fields. nghttp2 copies them, with names in lower case. */
static size_t end_h2_fields(struct buf *list, const struct http_message *m)
{
	for (struct http_field f = { 0 }; message_next(m, &f);)
		add_h2_field(list, f.name, f.value);
	return list->len / sizeof(nghttp2_nv);
}

/* Tells nghttp2 the size of the next DATA frame; on_h2_send_data copies it. */
/* tidy: params: the type is nghttp2's */
static nghttp2_ssize offer_h2_data(nghttp2_session *session, int32_t id, uint8_t *unused,
				   size_t room, uint32_t *flags, nghttp2_data_source *source,
				   void *context)
{
	struct http2_stream *s = source->ptr;
	size_t left = s->out.len - s->out_at;

	(void)unused;
	*flags = NGHTTP2_DATA_FLAG_NO_COPY;
	s->is_deferred = !left && !s->is_out_done;
	if (s->is_deferred)
		return NGHTTP2_ERR_DEFERRED;
	if (left > room || !s->is_out_done)
		return (nghttp2_ssize)(left < room ? left : room);
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	if (s->out_trailers.bytes.len) {
		struct buf *list = begin_h2_fields(context);
		size_t count = end_h2_fields(list, &s->out_trailers);

		if (count && nghttp2_submit_trailer(session, id, (void *)list->data, count) == 0) {
			*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
			s->heads_waiting++;
		}
	}
	return (nghttp2_ssize)left;
}

static int on_h2_send_data(nghttp2_session *session, nghttp2_frame *frame, const uint8_t *head,
			   size_t len, nghttp2_data_source *source, void *context)
{
	struct http2_stream *s = source->ptr;
	struct http2 *h = context;

	(void)session;
	(void)frame;
	buf_add(h->out, head, FRAME_HEAD_BYTES);
	if (len)
		buf_add(h->out, s->out.data + s->out_at, len);
	s->out_at += len;
	s->stream.has_moved = h->has_moved = 1;
	gain_budget(h, GAIN_DATA);
	wake_h2_owner(s);
	return h->out->len < h->enough ? 0 : NGHTTP2_ERR_PAUSE;
}

static nghttp2_ssize on_h2_send(nghttp2_session *session, const uint8_t *data, size_t len,
				int flags, void *context)
{
	struct http2 *h = context;

	(void)session;
	(void)flags;
	if (h->out->len >= h->enough)
		return NGHTTP2_ERR_WOULDBLOCK;
	buf_add(h->out, data, len);
	return (nghttp2_ssize)len;
}

/* Marks the stream as sent before its HEADERS frame goes out, because from then on the peer may
 * receive a part of the frame, and act on it. */
static int before_h2_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct http2_stream *s = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

	(void)context;
	if (!s || frame->hd.type != NGHTTP2_HEADERS)
		return 0;
	s->heads_waiting--;
	s->is_sent = 1;
	s->stream.has_moved = 1;
	if (!s->is_out_done)
		wake_h2_owner(s);
	return 0;
}

static int on_h2_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct http2 *h = context;
	const struct http2_stream *s;

	/* The reply to this ping shows that the client has seen the GOAWAY. The ping is submitted
	 * only now, because nghttp2 would send it first. */
	if (frame->hd.type == NGHTTP2_GOAWAY && h->is_draining && !h->is_finishing)
		/* allocation cannot fail */
		(void)nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, NULL);
	if (!h->config.is_server || frame->hd.type > NGHTTP2_HEADERS ||
	    !(frame->hd.flags & NGHTTP2_FLAG_END_STREAM))
		return 0;
	/* After a complete response, a reset lets the client stop its upload (RFC 9113 8.1). After
	 * a status of 300 or more, the client stops by itself, and curl 7.88 would lose the
	 * response to a reset (drop_late_data). */
	s = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
	if (s && !s->is_in_done && !s->is_refusal)
		reset_h2_stream(h, s->id, NGHTTP2_NO_ERROR);
	return 0;
}

static int on_h2_frame_not_sent(nghttp2_session *session, const nghttp2_frame *frame, int error,
				void *context)
{
	(void)session;
	if (frame->hd.type == NGHTTP2_HEADERS && error == NGHTTP2_ERR_FRAME_SIZE_ERROR &&
	    frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		reset_h2_stream(context, frame->hd.stream_id, NGHTTP2_INTERNAL_ERROR);
	return 0;
}

static void begin_request_fields(const struct http2 *h, const struct http_message *m,
				 struct buf *list)
{
	struct slice authority = message_part(m, HTTP_AUTHORITY);

	add_h2_field(list, SLICE(":method"), message_part(m, HTTP_METHOD));
	add_h2_field(list, SLICE(":scheme"), slice_of(h->config.is_secure ? "https" : "http"));
	add_h2_field(list, SLICE(":authority"), authority.len ? authority : SLICE("localhost"));
	add_h2_field(list, SLICE(":path"), message_part(m, HTTP_TARGET));
	if (m->wants_trailers)
		add_h2_field(list, SLICE("te"), SLICE("trailers"));
}

/* Returns the result of nghttp2: negative if it has not taken the head. */
static int32_t submit_h2_head(struct http2_stream *s, const struct http_message *m, int has_data)
{
	struct http2 *h = s->connection;
	nghttp2_data_provider2 provider = { .source.ptr = s, .read_callback = offer_h2_data };
	const nghttp2_data_provider2 *data = has_data ? &provider : NULL;
	char status[] = { (char)('0' + m->status / 100), (char)('0' + m->status / 10 % 10),
			  (char)('0' + m->status % 10) };
	char length[20], *digit = length + sizeof(length);
	struct buf *list = begin_h2_fields(h);
	int is_interim = m->status && m->status < 200;
	size_t count;

	if (m->status)
		add_h2_field(list, SLICE(":status"), (struct slice){ status, sizeof(status) });
	else
		begin_request_fields(h, m, list);
	if (m->has_length && !is_interim && m->status != 204) {
		for (uint64_t n = m->length; n || digit == length + sizeof(length); n /= 10)
			*--digit = (char)('0' + n % 10);
		add_h2_field(list, SLICE("content-length"),
			     (struct slice){ digit, (size_t)(length + sizeof(length) - digit) });
	}
	count = end_h2_fields(list, m);
	s->heads_waiting++;
	if (is_interim)
		return nghttp2_submit_headers(h->session, NGHTTP2_FLAG_NONE, s->id, NULL,
					      (void *)list->data, count, NULL);
	s->is_out_begun = 1;
	s->is_refusal = m->status >= 300;
	if (m->status)
		return nghttp2_submit_response2(h->session, s->id, (void *)list->data, count, data);
	s->is_head_request = (uint8_t)slice_is(message_part(m, HTTP_METHOD), "HEAD");
	s->id = nghttp2_submit_request2(h->session, NULL, (void *)list->data, count, data, s);
	return s->id;
}

/* The `write` of a stream. */
static void send_h2_piece(struct http_stream *stream, const struct http_piece *piece)
{
	struct http2_stream *s = (struct http2_stream *)stream;
	struct http2 *h = find_h2_connection(s);
	int has_data = piece->data.len || !piece->is_last || piece->trailers, err = 0;

	if (!h)
		return;
	if (piece->head)
		err = submit_h2_head(s, piece->head, has_data);
	if (!piece->head || !piece->head->status || piece->head->status >= 200) {
		append_h2_bytes(&s->out, &s->out_at, piece->data);
		if (piece->trailers)
			buf_add_slice(&s->out_trailers.bytes, buf_slice(&piece->trailers->bytes));
		s->is_out_done = (uint8_t)piece->is_last;
		count_h2_stream(s);
	}
	if (s->id <= 0)
		close_h2_stream(s, ERR_UNAVAILABLE);
	else if (err < 0 || s->out.failed)
		reset_h2_stream(h, s->id, NGHTTP2_INTERNAL_ERROR);
	else if (s->is_deferred)
		/* cannot fail, because the stream's data is deferred */
		(void)nghttp2_session_resume_data(h->session, s->id);
	s->is_deferred = 0;
	h->config.wake(h->config.context);
}

static void set_sending_callbacks(nghttp2_session_callbacks *calls)
{
	nghttp2_session_callbacks_set_send_callback2(calls, on_h2_send);
	nghttp2_session_callbacks_set_send_data_callback(calls, on_h2_send_data);
	nghttp2_session_callbacks_set_before_frame_send_callback(calls, before_h2_frame_sent);
	nghttp2_session_callbacks_set_on_frame_send_callback(calls, on_h2_frame_sent);
	nghttp2_session_callbacks_set_on_frame_not_send_callback(calls, on_h2_frame_not_sent);
}

/* After an error nghttp2 sends nothing, so this writes the GOAWAY (RFC 9113 6.8). */
static void tell_h2_error(struct http2 *h, struct buf *out)
{
	uint32_t last = (uint32_t)nghttp2_session_get_last_proc_stream_id(h->session);
	uint32_t code = h->error == ERR_LIMIT ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_PROTOCOL_ERROR;

	buf_add(out, (uint8_t[FRAME_HEAD_BYTES]){ 0, 0, 8, NGHTTP2_GOAWAY }, FRAME_HEAD_BYTES);
	buf_add_uint(out, 4, __builtin_bswap32(last));
	buf_add_uint(out, 4, __builtin_bswap32(code));
	h->has_told_error = 1;
}

bool http2_produce(struct http2 *h, struct buf *out, size_t enough)
{
	h->out = out;
	h->enough = enough;
	h->has_moved = 0;
	if (!h->error && nghttp2_session_send(h->session) < 0)
		h->error = ERR_INVALID;
	if (h->error && !h->has_told_error)
		tell_h2_error(h, out);
	h->out = NULL;
	/* The connection is the bottleneck: a stream that waits for its turn has not stalled. */
	for (struct http2_stream *s = h->first; s && out->len >= enough; s = s->next)
		s->stream.has_moved |=
			s->out_at < s->out.len && !s->is_closed && !h->error &&
			nghttp2_session_get_stream_remote_window_size(h->session, s->id) > 0;
	return h->has_moved;
}

static const struct http_stream_kind http2_kind = {
	.read = read_h2_stream,
	.write = send_h2_piece,
	.state = state_of_h2_stream,
	.end = end_h2_stream,
};

/* ---- connections ---- */

/* The nghttp2 calls here fail only for lack of memory, and allocation through mem.h never fails. */
static void open_h2_session(struct http2 *h)
{
	nghttp2_mem heap = { &h->config.shared->heap, http2_heap_malloc, http2_heap_free,
			     http2_heap_calloc, http2_heap_realloc };
	nghttp2_settings_entry setting = { NGHTTP2_SETTINGS_ENABLE_PUSH, 0 };
	nghttp2_session_callbacks *calls;
	nghttp2_option *options;

	if (nghttp2_session_callbacks_new(&calls) < 0 || nghttp2_option_new(&options) < 0)
		abort();
	nghttp2_session_callbacks_set_on_begin_frame_callback(calls, on_h2_frame_begins);
	nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(calls, on_h2_invalid_frame);
	nghttp2_session_callbacks_set_on_begin_headers_callback(calls, on_h2_fields_begin);
	nghttp2_session_callbacks_set_on_header_callback2(calls, on_h2_field);
	nghttp2_session_callbacks_set_on_frame_recv_callback(calls, on_h2_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(calls, on_h2_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(calls, on_h2_stream_closed);
	set_sending_callbacks(calls);
	nghttp2_option_set_no_auto_window_update(options, 1);
	nghttp2_option_set_no_closed_streams(options, 1);
	nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(options, 1);
	nghttp2_option_set_max_send_header_block_length(options, (size_t)2 * MESSAGE_BYTES_MAX);
	nghttp2_option_set_peer_max_concurrent_streams(options, 100);
	/* Disable nghttp2's limit on resets. Our own budget (HTTP2_BUDGET) replaces it, because it
	 * distinguishes cancelled calls from a flood. */
	nghttp2_option_set_stream_reset_rate_limit(options, UINT32_MAX, UINT32_MAX);
	if (h->config.is_server) {
		(void)nghttp2_session_server_new3(&h->session, calls, h, options, &heap);
		setting = (nghttp2_settings_entry){ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS,
						    h->config.streams_max };
	} else {
		(void)nghttp2_session_client_new3(&h->session, calls, h, options, &heap);
	}
	(void)nghttp2_submit_settings(h->session, NGHTTP2_FLAG_NONE, &setting, 1);
	(void)nghttp2_session_set_local_window_size(h->session, NGHTTP2_FLAG_NONE, 0,
						    CONNECTION_WINDOW);
	nghttp2_option_del(options);
	nghttp2_session_callbacks_del(calls);
}

struct http2 *http2_new(const struct http2_config *config)
{
	struct http2 *h = mem_new(sizeof(*h));

	h->config = *config;
	h->budget = HTTP2_BUDGET;
	h->frames.skipped = config->is_server ? CLIENT_MAGIC_BYTES : 0;
	message_init(&h->reading);
	buf_init(&h->cookies, MESSAGE_BYTES_MAX);
	open_h2_session(h);
	*config->shared->held += SESSION_BYTES;
	return h;
}

void http2_free(struct http2 *h, int error)
{
	nghttp2_session_del(h->session);
	for (struct http2_stream *s = h->first, *next; s; s = next) {
		next = s->next;
		s->connection = NULL;
		s->error = s->is_closed ? s->error : error;
		s->is_closed = 1;
		close_h2_stream(s, error);
	}
	*h->config.shared->held -= SESSION_BYTES;
	message_done(&h->reading);
	buf_done(&h->cookies);
	mem_free(h);
}

void http2_shared_done(struct http2_shared *shared)
{
	while (shared->spares) {
		struct http2_stream *s = shared->spares;

		shared->spares = s->next;
		destroy_h2_stream(s);
	}
	shared->spare_count = 0;
	buf_done(&shared->fields);
	http2_heap_done(&shared->heap);
}

int http2_feed(struct http2 *h, struct slice bytes, uint64_t now_ms)
{
	uint64_t earned = (now_ms - h->budget_ms) / GAIN_EVERY_MS;
	nghttp2_ssize n;

	if (h->error)
		return h->error;
	gain_budget(h, earned < HTTP2_BUDGET ? (int64_t)earned : HTTP2_BUDGET);
	h->budget_ms += earned * GAIN_EVERY_MS;
	count_h2_frames(&h->frames, bytes);
	n = nghttp2_session_mem_recv2(h->session, (const uint8_t *)bytes.data, bytes.len);
	if (n >= 0)
		n = pay_for_ignored_frames(h);
	if (n < 0 &&
	    (h->budget < 0 || n == NGHTTP2_ERR_FLOODED || n == NGHTTP2_ERR_TOO_MANY_CONTINUATIONS))
		h->error = ERR_LIMIT;
	else if (n < 0)
		h->error = ERR_INVALID;
	return h->error;
}

bool http2_is_over(const struct http2 *h)
{
	return h->error ||
	       (!nghttp2_session_want_read(h->session) && !nghttp2_session_want_write(h->session));
}

bool http2_is_idle(const struct http2 *h)
{
	return !h->first;
}

uint32_t http2_owned(const struct http2 *h)
{
	return h->owned;
}

void *http2_find_owner(const struct http2 *h)
{
	for (const struct http2_stream *s = h->first; s; s = s->next)
		if (s->is_owned)
			return s->stream.owner;
	return NULL;
}

struct http_stream *http2_accept(struct http2 *h, struct http_piece *first, int *is_too_large)
{
	struct http2_stream *s = h->first_new;

	if (!s || h->error)
		return NULL;
	h->first_new = s->next;
	h->owned++;
	s->is_owned = 1;
	/* cannot fail, because the request's head has arrived */
	(void)read_h2_stream(&s->stream, first);
	if (first->is_last && !first->data.len && !first->trailers) {
		s->head.has_body = 0;
		/* With HTTP/1, servers want a length for POST, PUT and PATCH. */
		s->head.has_length |=
			(uint8_t)slice_has_prefix(message_part(&s->head, HTTP_METHOD), "P");
	}
	*is_too_large = s->is_too_large;
	return &s->stream;
}

void http2_drain(struct http2 *h)
{
	if (h->error || h->is_draining || h->is_finishing)
		return;
	h->is_draining = 1;
	(void)nghttp2_submit_shutdown_notice(h->session); /* allocation cannot fail */
	h->config.wake(h->config.context);
}

void http2_finish(struct http2 *h)
{
	if (h->error || h->is_finishing)
		return;
	h->is_finishing = 1;
	(void)nghttp2_submit_goaway(h->session, NGHTTP2_FLAG_NONE, /* allocation cannot fail */
				    nghttp2_session_get_last_proc_stream_id(h->session),
				    NGHTTP2_NO_ERROR, NULL, 0);
	h->config.wake(h->config.context);
}

void http2_note_connected(struct http2 *h)
{
	h->is_connected = 1;
}

struct http_stream *http2_request(struct http2 *h)
{
	struct http2_stream *s;

	if (h->error || !nghttp2_session_check_request_allowed(h->session) ||
	    h->open >= h->config.streams_max ||
	    h->open >= nghttp2_session_get_remote_settings(h->session,
							   NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS))
		return NULL;
	s = new_h2_stream(h);
	s->is_owned = 1;
	s->is_reused = h->has_heard;
	h->owned++;
	return &s->stream;
}

size_t http2_weigh_stream(const struct http_stream *stream)
{
	return ((const struct http2_stream *)stream)->held;
}

size_t http2_weigh(const struct http2 *h, size_t (*weigh_owner)(const void *owner))
{
	size_t bytes = h->reading.bytes.capacity + h->cookies.capacity;

	for (const struct http2_stream *s = h->first; s; s = s->next)
		bytes += s->held + (s->is_owned ? weigh_owner(s->stream.owner) : 0);
	return bytes;
}

bool http2_has_new(const struct http2 *h)
{
	return h->first_new != NULL;
}
