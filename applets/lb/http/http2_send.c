/* The sending half of http2.h. A piece waits in its stream until nghttp2 has a window for it, and
 * then goes straight to the caller's buffer. */
#include "base/err.h"
#include "http2_private.h"

enum { FRAME_HEAD_BYTES = 9 };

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
	http2_gain(h, GAIN_DATA);
	http2_wake_owner(s);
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

/* From here on, the peer may get a part of the frame, and act on it. */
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
		http2_wake_owner(s);
	return 0;
}

static int on_h2_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *context)
{
	struct http2 *h = context;
	const struct http2_stream *s;

	/* Its answer shows that the client has seen the GOAWAY. nghttp2 sends pings first. */
	if (frame->hd.type == NGHTTP2_GOAWAY && h->is_draining && !h->is_finishing)
		(void)nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, NULL); /* has memory */
	if (!h->config.is_server || frame->hd.type > NGHTTP2_HEADERS ||
	    !(frame->hd.flags & NGHTTP2_FLAG_END_STREAM))
		return 0;
	/* After a whole response, the client can stop its upload (RFC 9113 8.1). After a refusal it
	 * does so by itself, and curl 7.88 loses the response to a reset (drop_late_data). */
	s = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
	if (s && !s->is_in_done && !s->is_refusal)
		http2_reset(h, s->id, NGHTTP2_NO_ERROR);
	return 0;
}

static int on_h2_frame_not_sent(nghttp2_session *session, const nghttp2_frame *frame, int error,
				void *context)
{
	(void)session;
	if (frame->hd.type == NGHTTP2_HEADERS && error == NGHTTP2_ERR_FRAME_SIZE_ERROR &&
	    frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		http2_reset(context, frame->hd.stream_id, NGHTTP2_INTERNAL_ERROR);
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

void http2_send_piece(struct http_stream *stream, const struct http_piece *piece)
{
	struct http2_stream *s = (struct http2_stream *)stream;
	struct http2 *h = http2_find_connection(s);
	int has_data = piece->data.len || !piece->is_last || piece->trailers, err = 0;

	if (!h)
		return;
	if (piece->head)
		err = submit_h2_head(s, piece->head, has_data);
	if (!piece->head || !piece->head->status || piece->head->status >= 200) {
		http2_append(&s->out, &s->out_at, piece->data);
		if (piece->trailers)
			buf_add_slice(&s->out_trailers.bytes, buf_slice(&piece->trailers->bytes));
		s->is_out_done = (uint8_t)piece->is_last;
		http2_count_stream(s);
	}
	if (s->id <= 0)
		http2_close_stream(s, ERR_UNAVAILABLE);
	else if (err < 0 || s->out.failed)
		http2_reset(h, s->id, NGHTTP2_INTERNAL_ERROR);
	else if (s->is_deferred)
		(void)nghttp2_session_resume_data(h->session, s->id); /* it is deferred */
	s->is_deferred = 0;
	h->config.wake(h->config.context);
}

void http2_send_set_callbacks(nghttp2_session_callbacks *calls)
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

int http2_produce(struct http2 *h, struct buf *out, size_t enough)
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
