/* Implements serve.h. `in` contains, in this order, the head of the current request, its decoded
 * body, and unread bytes. Between two calls nothing points into it, except the event with the head
 * while the caller decides. If the body arrives later, the head is parsed again: that is cheaper
 * than 2 KiB of slices for each connection. */
#include "http/serve.h"
#include <assert.h>
#include "base/err.h"

enum state {
	IDLE,		/* between requests, no bytes received */
	HEAD,		/* a part of a head has arrived */
	DECIDE,		/* the head was returned; the caller may hijack, reply, or continue */
	BODY,
	ANSWER,		/* the request was returned; a reply must follow */
	STREAM,		/* the reply has begun and is not complete */
	LAST,		/* the connection closes when `out` is sent */
	HIJACKED,
};

static size_t longest_head(const struct http_serve *s)
{
	return s->config->takes_long_heads ? HTTP_SERVE_LONG_HEAD_MAX : HTTP_HEAD_MAX;
}

void http_serve_init(struct http_serve *s, const struct http_serve_config *config, uint64_t now_ms)
{
	*s = (struct http_serve){ .config = config, .since_ms = now_ms, .write_ms = now_ms };
	/* A head and a body, and the last read may bring more than was missing. */
	buf_init(&s->in, longest_head(s) + config->body_max + HTTP_SERVE_READ_MAX);
	/* Sent bytes are removed when they are half of the content (begin_out). The answer to a bad
	 * request must fit even with a tiny out_max. */
	buf_init(&s->out, 2 * config->out_max + HTTP_HEAD_MAX);
}

void http_serve_done(struct http_serve *s)
{
	buf_done(&s->in);
	buf_done(&s->out);
}

static void enter_state(struct http_serve *s, enum state state, uint64_t now_ms)
{
	s->state = (uint8_t)state;
	s->since_ms = now_ms;
}

static size_t unsent_bytes(const struct http_serve *s)
{
	assert(s->out_sent <= s->out.len);
	return s->out.len - s->out_sent;
}

/* Prepares `out` for more bytes. */
static void begin_out(struct http_serve *s, uint64_t now_ms)
{
	if (unsent_bytes(s) == 0)
		s->write_ms = now_ms;
	if (s->out_sent > 0 && s->out_sent >= unsent_bytes(s)) {
		buf_consume(&s->out, s->out_sent);
		s->out_sent = 0;
	}
}

/* Drops everything: the connection is not needed further. */
static void drop_buffers(struct http_serve *s)
{
	buf_done(&s->in);
	buf_done(&s->out);
	s->out_sent = 0;
	s->state = LAST;
}

/* Accepts no more requests; still sends the content of `out`. */
static void close_after_out(struct http_serve *s)
{
	buf_done(&s->in);
	s->state = LAST;
}

/* Checks `out` after bytes were added: 0, or ERR_LIMIT, which ends the connection. */
static int end_out(struct http_serve *s)
{
	if (s->out.failed || unsent_bytes(s) > s->config->out_max) {
		drop_buffers(s);
		return ERR_LIMIT;
	}
	return 0;
}

/* ---- input ----------------------------------------------------------------------- */

int http_serve_wants(const struct http_serve *s)
{
	return !s->eof && (s->state == IDLE || s->state == HEAD || s->state == BODY);
}

int http_serve_idle(const struct http_serve *s)
{
	return s->state == IDLE && s->in.len == 0 && unsent_bytes(s) == 0;
}

void http_serve_feed(struct http_serve *s, struct slice bytes, uint64_t now_ms)
{
	assert(bytes.len <= HTTP_SERVE_READ_MAX);
	assert(http_serve_wants(s));
	if (s->state == IDLE && bytes.len)
		enter_state(s, HEAD, now_ms);
	buf_add_slice(&s->in, bytes);
	assert(!s->in.failed);
}

void http_serve_eof(struct http_serve *s)
{
	s->eof = 1;
}

/* Answers a bad request with an error in Docker's format, and ends the connection. */
static enum http_serve_kind refuse_request(struct http_serve *s, int status, uint64_t now_ms,
					   struct http_serve_event *ev)
{
	struct http_reply reply = { .status = status, .content_type = SLICE("application/json") };
	struct buf body;

	buf_init(&body, 256);
	buf_printf(&body, "{\"message\":\"%s\"}\n", http_reason(status));
	reply.body = buf_slice(&body);
	begin_out(s, now_ms);
	http_write_reply_head(&s->out, &reply, s->config->headers, "close", 0);
	if (!s->is_head)
		buf_add_slice(&s->out, reply.body);
	buf_done(&body);
	close_after_out(s);
	if (s->out.failed)
		drop_buffers(s);
	ev->kind = HTTP_SERVE_ERROR;
	ev->status = status;
	ev->why = http_reason(status);
	return ev->kind;
}

/* Returns the status that explains why a head was refused. */
static int head_status(const struct http_serve *s, int err)
{
	struct slice rest = buf_slice(&s->in);
	struct slice line;
	size_t end;

	if (slice_has_prefix(rest, "\r\n"))
		(void)slice_cut(&rest, '\n');	/* an empty line may come first */
	end = slice_find(rest, '\r');
	line = (struct slice){ rest.data, end };
	if (err == ERR_LIMIT)
		return end == rest.len ? 414 : 431;
	if (err != ERR_UNSUPPORTED)
		return 400;
	/* The version or the transfer coding is unsupported. */
	if (line.len < 8)
		return 505;
	line = (struct slice){ line.data + line.len - 8, 8 };
	return slice_has_prefix(line, "HTTP/1.") ? 501 : 505;
}

static enum http_serve_kind await_request_bytes(struct http_serve *s, struct http_serve_event *ev)
{
	/* The rest of the request will never arrive. */
	if (s->eof && (s->state == IDLE || s->state == HEAD || s->state == BODY))
		close_after_out(s);
	ev->kind = HTTP_SERVE_NONE;
	return ev->kind;
}

static enum http_serve_kind next_request_head(struct http_serve *s, uint64_t now_ms,
					      struct http_serve_event *ev)
{
	int n = http_parse_long_request(buf_slice(&s->in), s->seen, longest_head(s), &ev->head);

	if (n == ERR_MORE) {
		s->seen = s->in.len;
		return await_request_bytes(s, ev);
	}
	s->seen = 0;
	s->is_head = 0;
	if (n < 0)
		return refuse_request(s, head_status(s, n), now_ms, ev);
	s->head_len = (size_t)n;
	s->body_len = 0;
	s->keep_alive = (uint8_t)ev->head.keep_alive;
	s->is_old = ev->head.minor == 0;
	s->is_head = (uint8_t)slice_is(ev->head.method, "HEAD");
	s->expects = (uint8_t)ev->head.expect_continue;
	http_body_init(&s->body, http_request_body(&ev->head), ev->head.content_length);
	enter_state(s, DECIDE, now_ms);
	ev->kind = HTTP_SERVE_HEAD;
	return ev->kind;
}

void http_serve_head(const struct http_serve *s, struct http_head *head)
{
	int n = http_parse_long_request((struct slice){ s->in.data, s->head_len }, 0,
					longest_head(s), head);

	assert((s->state == ANSWER || s->state == DECIDE) && n == (int)s->head_len);
}

/* Continues reading the body. has_head: ev still has the head. */
static enum http_serve_kind next_body(struct http_serve *s, uint64_t now_ms, int has_head,
				      struct http_serve_event *ev)
{
	int got = http_body_collect(&s->body, &s->in, s->head_len, &s->body_len,
				    s->config->body_max);

	if (got == ERR_MORE)
		return await_request_bytes(s, ev);
	if (got < 0)
		return refuse_request(s, got == ERR_FULL ? 413 : 400, now_ms, ev);
	enter_state(s, ANSWER, now_ms);
	if (!has_head)
		http_serve_head(s, &ev->head);
	ev->body = (struct slice){ s->in.data + s->head_len, s->body_len };
	ev->kind = HTTP_SERVE_REQUEST;
	return ev->kind;
}

/* Begins to read the body. Sends "100 Continue" only if the client has not begun to send it (RFC
 * 9110 10.1.1). */
static enum http_serve_kind begin_body(struct http_serve *s, uint64_t now_ms,
				       struct http_serve_event *ev)
{
	if (s->body.kind == HTTP_BODY_LENGTH && s->body.left > s->config->body_max)
		return refuse_request(s, 413, now_ms, ev);
	if (s->expects && s->body.kind != HTTP_BODY_NONE && s->in.len == s->head_len) {
		begin_out(s, now_ms);
		buf_add_str(&s->out, "HTTP/1.1 100 Continue\r\n\r\n");
		if (end_out(s) < 0)
			return await_request_bytes(s, ev);
	}
	enter_state(s, BODY, now_ms);
	assert(ev->kind == HTTP_SERVE_HEAD);
	return next_body(s, now_ms, 1, ev);
}

enum http_serve_kind http_serve_next(struct http_serve *s, uint64_t now_ms,
				     struct http_serve_event *ev)
{
	if (s->state == IDLE && s->in.len)
		enter_state(s, HEAD, now_ms);
	switch ((enum state)s->state) {
	case HEAD:
		return next_request_head(s, now_ms, ev);
	case DECIDE:
		return begin_body(s, now_ms, ev);
	case BODY:
		return next_body(s, now_ms, 0, ev);
	case IDLE:
	case ANSWER:
	case STREAM:
	case LAST:
	case HIJACKED:
		break;
	}
	return await_request_bytes(s, ev);
}

void http_serve_hijack(struct http_serve *s, const struct http_head *head, struct buf *out)
{
	size_t taken = s->head_len;

	assert(s->state == DECIDE || s->state == ANSWER);
	http_write_forward(out, head);
	/* The head announces chunks, but a collected body has lost them. */
	if (s->state == ANSWER && s->body.kind == HTTP_BODY_CHUNKED) {
		http_chunk_add(out, (struct slice){ s->in.data + taken, s->body_len });
		http_chunk_end(out);
		taken += s->body_len;
	}
	buf_add(out, s->in.data + taken, s->in.len - taken);
	buf_done(&s->in);
	s->state = HIJACKED;
}

/* ---- replies ------------------------------------------------------------------- */

/* Removes the answered request. */
static void drop_request(struct http_serve *s)
{
	buf_consume(&s->in, s->head_len + s->body_len);
	s->head_len = 0;
	s->body_len = 0;
	if (s->in.len == 0)
		buf_done(&s->in);
}

static void end_reply(struct http_serve *s, uint64_t now_ms)
{
	if (!s->keep_alive)
		close_after_out(s);
	else
		enter_state(s, IDLE, now_ms);
}

/* Returns the reply's Connection header (RFC 9112 9.3), or NULL if the default applies. */
static const char *connection_value(const struct http_serve *s)
{
	if (!s->keep_alive)
		return "close";
	return s->is_old ? "keep-alive" : NULL;
}

/* Writes a piece of the reply's body. */
static void add_piece(struct http_serve *s, struct slice piece)
{
	if (s->no_body)
		return;
	if (s->chunked)
		http_chunk_add(&s->out, piece);
	else
		buf_add_slice(&s->out, piece);
}

int http_serve_reply(struct http_serve *s, const struct http_reply *reply, uint64_t now_ms)
{
	assert(s->state == ANSWER || s->state == DECIDE);
	if (s->config->closing)
		s->keep_alive = 0;
	/* Unread bytes of the body would be mistaken for the next request. */
	if (s->state == DECIDE && s->body.kind != HTTP_BODY_NONE)
		s->keep_alive = 0;
	/* HTTP/1.0 has no chunks: the end of the connection ends the body. */
	if (reply->more && s->is_old)
		s->keep_alive = 0;
	s->chunked = reply->more && !s->is_old;
	s->no_body = s->is_head || reply->status == 204 || reply->status == 304;
	begin_out(s, now_ms);
	http_write_reply_head(&s->out, reply, s->config->headers, connection_value(s), s->chunked);
	add_piece(s, reply->body);
	/* Not earlier: the reply may borrow from the request. */
	drop_request(s);
	if (end_out(s) < 0)
		return ERR_LIMIT;
	if (reply->more)
		enter_state(s, STREAM, now_ms);
	else
		end_reply(s, now_ms);
	return 0;
}

int http_serve_chunk(struct http_serve *s, struct slice piece, int more, uint64_t now_ms)
{
	assert(s->state == STREAM);
	begin_out(s, now_ms);
	add_piece(s, piece);
	if (!more && s->chunked && !s->no_body)
		http_chunk_end(&s->out);
	if (end_out(s) < 0)
		return ERR_LIMIT;
	if (!more)
		end_reply(s, now_ms);
	return 0;
}

/* ---- output, time ---------------------------------------------------------------- */

struct slice http_serve_out(const struct http_serve *s)
{
	if (unsent_bytes(s) == 0)
		return (struct slice){ NULL, 0 };
	return (struct slice){ s->out.data + s->out_sent, unsent_bytes(s) };
}

void http_serve_sent(struct http_serve *s, size_t n, uint64_t now_ms)
{
	assert(n <= unsent_bytes(s));
	s->out_sent += n;
	if (n)
		s->write_ms = now_ms;
	if (unsent_bytes(s) == 0) {
		buf_done(&s->out);
		s->out_sent = 0;
	}
}

int http_serve_finished(const struct http_serve *s)
{
	return s->state == LAST && unsent_bytes(s) == 0;
}

static uint64_t state_deadline(const struct http_serve *s)
{
	switch ((enum state)s->state) {
	case IDLE:
		return s->since_ms + HTTP_SERVE_IDLE_MS;
	case HEAD:
		return s->since_ms + HTTP_SERVE_HEAD_MS;
	case DECIDE:
	case BODY:
		return s->since_ms + HTTP_SERVE_BODY_MS;
	case ANSWER:
	case STREAM:
	case LAST:
	case HIJACKED:
		break;
	}
	return 0;
}

static uint64_t write_deadline(const struct http_serve *s)
{
	return unsent_bytes(s) ? s->write_ms + HTTP_SERVE_WRITE_MS : 0;
}

uint64_t http_serve_deadline(const struct http_serve *s)
{
	uint64_t state = state_deadline(s);
	uint64_t write = write_deadline(s);

	if (state == 0 || write == 0)
		return state + write;
	return state < write ? state : write;
}

void http_serve_expire(struct http_serve *s, uint64_t now_ms)
{
	uint64_t state = state_deadline(s);
	uint64_t write = write_deadline(s);
	struct http_serve_event ev;

	if (write && now_ms >= write) {
		drop_buffers(s);
		return;
	}
	if (state == 0 || now_ms < state)
		return;
	if (s->state == IDLE)
		close_after_out(s);
	else
		(void)refuse_request(s, 408, now_ms, &ev);
}

size_t http_serve_bytes(const struct http_serve *s)
{
	return s->in.len + s->out.len;
}

void http_serve_shed(struct http_serve *s, uint64_t now_ms)
{
	struct http_serve_event ev;

	if (s->state == HEAD || s->state == BODY)
		(void)refuse_request(s, 503, now_ms, &ev);
	else
		drop_buffers(s);
}
