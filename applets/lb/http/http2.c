/*
 * Implements http2.h. nghttp2 checks frames, fields and Content-Length; this file buffers bodies,
 * and sets the limits.
 *
 * A stream has two holders, its owner and nghttp2, and is freed when both have let go. Callbacks of
 * nghttp2 only store and wake: they never call into an owner's logic.
 */
#include "http2_private.h"
#include <stdlib.h>
#include "base/err.h"
#include "base/mem.h"

enum {
	SESSION_BYTES = 28 << 10, /* of nghttp2, with its frame buffer and both header tables */
	CONNECTION_WINDOW = 1 << 30,
	BODY_MAX = 4 * HTTP2_WIDE_WINDOW, /* of a buffer; windows and owners stay below it */
	/* A stream that ends after this time has met its deadline, and is no part of a flood: the
	 * limit on open streams bounds the rate of such streams. */
	PATIENT_MS = 250,
	SPARES_MAX = 256, /* freed streams kept, */
	SPARE_BYTES = 8192, /* each with buffers of this size at most */
};

static const struct http_stream_kind http2_kind;

/* ---- streams ---- */

static size_t bytes_of_h2_stream(const struct http2_stream *s)
{
	return s->interim.bytes.capacity + s->head.bytes.capacity + s->trailers.bytes.capacity +
	       s->out_trailers.bytes.capacity + s->in.capacity + s->out.capacity;
}

void http2_count_stream(struct http2_stream *s)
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

void http2_wake_owner(const struct http2_stream *s)
{
	if (s->is_owned && s->stream.wake)
		s->stream.wake(s->stream.owner);
}

void http2_close_stream(struct http2_stream *s, int error)
{
	if (!s->is_closed) {
		s->is_closed = 1;
		s->error = error;
		s->connection->open--;
	}
	if (s->is_owned)
		http2_wake_owner(s);
	else
		free_h2_stream(s);
}

struct http2 *http2_find_connection(const struct http2_stream *s)
{
	return s->is_closed || s->connection->error ? NULL : s->connection;
}

void http2_reset(struct http2 *h, int32_t id, uint32_t code)
{
	(void)nghttp2_submit_rst_stream(h->session, NGHTTP2_FLAG_NONE, id, code); /* has memory */
}

void http2_append(struct buf *b, size_t *at, struct slice bytes)
{
	if (*at && *at >= b->len - *at) {
		buf_consume(b, *at);
		*at = 0;
	}
	buf_add_slice(b, bytes);
}

/* ---- receiving ---- */

void http2_gain(struct http2 *h, int64_t n)
{
	h->budget = h->budget + n < HTTP2_BUDGET ? h->budget + n : HTTP2_BUDGET;
}

/* Returns the result for a callback. */
static int spend_budget(struct http2 *h, int64_t n)
{
	h->budget -= h->config.is_server ? n : 0;
	return h->budget < 0 ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_h2_frame_begins(nghttp2_session *session, const nghttp2_frame_hd *head, void *context)
{
	(void)session;
	if (head->type == NGHTTP2_DATA && head->length)
		http2_gain(context, GAIN_DATA);
	return spend_budget(context, COST_FRAME);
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

static int is_reading_too_much(const struct http2 *h)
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
		message_add(m, SLICE("host"), value); /* the first one, so it counts */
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
	h->budget = -1; /* one byte can name a field of 4 KiB: decode no further */
	return NGHTTP2_ERR_CALLBACK_FAILURE;
}

/* nghttp2 takes a status from 000 to 099 for a final one. */
static int has_wrong_status(const struct http2 *h, const struct http2_stream *s)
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
	http2_count_stream(s);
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
	s = nghttp2_session_get_stream_user_data(session, id);
	if (!s && has_fields && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
		s = new_h2_stream(h);
		s->id = id;
		s->is_too_large = (uint8_t)is_reading_too_much(h);
		h->first_new = h->first_new ? h->first_new : s;
		(void)nghttp2_session_set_stream_user_data(session, id, s); /* it is open */
	} else if (s && has_fields && (is_reading_too_much(h) || has_wrong_status(h, s))) {
		http2_reset(h, id, NGHTTP2_PROTOCOL_ERROR);
		s = NULL;
	}
	if (s && has_fields)
		take_h2_fields(h, s, is_end);
	if (s) {
		s->is_in_done = is_end != 0;
		http2_wake_owner(s);
	}
	return spend_budget(h, has_fields && is_reading_too_much(h) ? COST_LARGE_HEAD : 0);
}

/* Lets a client go on with an upload that has its response, until it must have seen that. */
static void drop_late_data(struct http2 *h, struct http2_stream *s, size_t n)
{
	s->dropped += n;
	if (s->dropped > (size_t)2 * HTTP2_WIDE_WINDOW &&
	    nghttp2_session_get_stream_local_close(h->session, s->id) == 1)
		http2_reset(h, s->id, NGHTTP2_NO_ERROR);
	else
		(void)nghttp2_session_consume_stream(h->session, s->id, n); /* has memory */
}

static int on_h2_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
		      size_t len, void *context)
{
	struct http2_stream *s = nghttp2_session_get_stream_user_data(session, id);

	(void)flags;
	(void)nghttp2_session_consume_connection(session, len); /* has memory */
	if (!s || !s->is_in_begun)
		return 0;
	if (!s->is_owned && s->is_out_done) {
		drop_late_data(context, s, len);
		return 0;
	}
	http2_append(&s->in, &s->in_at, (struct slice){ (const char *)data, len });
	http2_count_stream(s);
	http2_wake_owner(s);
	return s->in.failed ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_h2_stream_closed(nghttp2_session *session, int32_t id, uint32_t code, void *context)
{
	struct http2_stream *s = nghttp2_session_get_stream_user_data(session, id);
	struct http2 *h = context;

	/* The next frame finds out if the budget is spent. */
	if (s && s->is_out_begun)
		http2_gain(h, GAIN_RESPONSE);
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
	http2_close_stream(s, code == NGHTTP2_PROTOCOL_ERROR ? ERR_INVALID : ERR_UNAVAILABLE);
	return 0;
}

/* Lets the peer send as much again as the owner has read. */
static void open_h2_window(struct http2_stream *s, size_t n)
{
	struct http2 *h = http2_find_connection(s);

	if (!h || s->is_in_done || !n)
		return;
	(void)nghttp2_session_consume_stream(h->session, s->id, n); /* has memory */
	if (!s->is_wide && h->wide < HTTP2_WIDE_MAX && n >= HTTP2_WINDOW / 8) {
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
	open_h2_window(s, n);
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
		http2_reset(h, s->id, NGHTTP2_CANCEL);
	else if (h && !h->error && how == STREAM_ABORT)
		http2_reset(h, s->id, NGHTTP2_INTERNAL_ERROR);
	else if (h && !h->error && !s->is_in_done)
		drop_late_data(h, s, s->in.len - s->in_at);
}

static const struct http_stream_kind http2_kind = {
	.read = read_h2_stream,
	.write = http2_send_piece,
	.state = state_of_h2_stream,
	.end = end_h2_stream,
};

/* ---- connections ---- */

/* The results of nghttp2 here can only say that it has no memory, and mem.h always has some. */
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
	http2_send_set_callbacks(calls);
	nghttp2_option_set_no_auto_window_update(options, 1);
	nghttp2_option_set_no_closed_streams(options, 1);
	nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(options, 1);
	nghttp2_option_set_max_send_header_block_length(options, (size_t)2 * MESSAGE_BYTES_MAX);
	nghttp2_option_set_peer_max_concurrent_streams(options, 100);
	/* The budget decides instead: it tells a call that is cancelled from a flood. */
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
		http2_close_stream(s, error);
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
	http2_gain(h, earned < HTTP2_BUDGET ? (int64_t)earned : HTTP2_BUDGET);
	h->budget_ms += earned * GAIN_EVERY_MS;
	n = nghttp2_session_mem_recv2(h->session, (const uint8_t *)bytes.data, bytes.len);
	if (n < 0 &&
	    (h->budget < 0 || n == NGHTTP2_ERR_FLOODED || n == NGHTTP2_ERR_TOO_MANY_CONTINUATIONS))
		h->error = ERR_LIMIT;
	else if (n < 0)
		h->error = ERR_INVALID;
	return h->error;
}

int http2_is_over(const struct http2 *h)
{
	return h->error ||
	       (!nghttp2_session_want_read(h->session) && !nghttp2_session_want_write(h->session));
}

int http2_is_idle(const struct http2 *h)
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
	(void)read_h2_stream(&s->stream, first); /* it has a head */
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
	(void)nghttp2_submit_shutdown_notice(h->session); /* has memory */
	h->config.wake(h->config.context);
}

void http2_finish(struct http2 *h)
{
	if (h->error || h->is_finishing)
		return;
	h->is_finishing = 1;
	(void)nghttp2_submit_goaway(h->session, NGHTTP2_FLAG_NONE, /* has memory */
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
