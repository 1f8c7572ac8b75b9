/* Implements fetch.h. WHOLE: `in` contains the head, the decoded body, and unread bytes. PIECES:
 * `in` contains the bytes as received; `taken` of them were returned. Those are removed only when
 * no further event is possible, so that pieces stay in place while the caller reads them. */
#include "http/fetch.h"
#include <assert.h>
#include "base/err.h"

enum state {
	FREE,		/* no exchange yet, or the last one is complete */
	HEAD,
	BODY,
	FOLLOWED,	/* an answer of `taken` bytes is complete, and another one follows */
	UPGRADED,	/* the 101 was returned */
	ENDED,		/* after an error, an upgrade, or a body that ended with the connection */
};

void http_fetch_init(struct http_fetch *f, size_t body_max)
{
	*f = (struct http_fetch){ .body_max = body_max, .keep_alive = 1 };
	/* The last read may bring more than was missing. */
	buf_init(&f->in, HTTP_HEAD_MAX + body_max + HTTP_FETCH_READ_MAX);
	buf_init(&f->out, 0);
}

void http_fetch_done(struct http_fetch *f)
{
	buf_done(&f->in);
	buf_done(&f->out);
}

static void await_head(struct http_fetch *f)
{
	f->state = HEAD;
	f->seen = 0;
	f->head_len = 0;
	f->body_len = 0;
	f->taken = 0;
	f->interim = 0;
}

void http_fetch_start(struct http_fetch *f, const struct http_request *request,
		      enum http_fetch_mode mode)
{
	assert(http_fetch_reusable(f));
	buf_done(&f->in);
	/* 256 bytes for the lines that http_write_request adds itself. */
	buf_init(&f->out, request->method.len + request->target.len + request->host.len +
				  request->content_type.len + request->headers.len +
				  request->upgrade.len + request->body.len + 256);
	http_write_request(&f->out, request);
	assert(!f->out.failed);
	f->out_sent = 0;
	f->mode = mode;
	f->followers = NULL;
	f->follower = NULL;
	await_head(f);
	f->is_head = (uint8_t)slice_is(request->method, "HEAD");
	f->wants_upgrade = request->upgrade.len > 0;
}

void http_fetch_follow(struct http_fetch *f, struct http_followers *followers)
{
	struct buf first = f->out;

	assert(f->state == HEAD && f->mode == HTTP_FETCH_WHOLE && !f->is_head && !f->out_sent);
	f->followers = followers;
	followers->answered = 0;
	buf_init(&f->out, SIZE_MAX / 2);
	buf_add_slice(&f->out, buf_slice(&first));
	buf_done(&first);
	for (uint32_t i = 0; i < followers->count; i++)
		http_write_request(&f->out, &(struct http_request){
			.method = SLICE("GET"), .target = followers->items[i].target,
			.headers = followers->headers });
}

int http_fetch_is_followed(const struct http_fetch *f)
{
	return f->state == FOLLOWED || (f->follower && (f->state == HEAD || f->state == BODY));
}

struct slice http_fetch_out(const struct http_fetch *f)
{
	if (f->out.len == f->out_sent)
		return (struct slice){ NULL, 0 };
	return (struct slice){ f->out.data + f->out_sent, f->out.len - f->out_sent };
}

void http_fetch_sent(struct http_fetch *f, size_t n)
{
	assert(n <= f->out.len - f->out_sent);
	f->out_sent += n;
	if (f->out_sent == f->out.len) {
		buf_done(&f->out);
		f->out_sent = 0;
	}
}

void http_fetch_feed(struct http_fetch *f, struct slice bytes)
{
	assert(bytes.len <= HTTP_FETCH_READ_MAX);
	/* No request is open: these bytes would be mistaken for the next answer, so do not reuse
	 * the connection. */
	if (f->state == FREE || f->state == ENDED) {
		f->keep_alive = f->keep_alive && bytes.len == 0;
		return;
	}
	buf_add_slice(&f->in, bytes);
	assert(!f->in.failed);
}

void http_fetch_eof(struct http_fetch *f)
{
	f->eof = 1;
}

static enum http_fetch_kind report_kind(struct http_fetch_event *ev, enum http_fetch_kind kind)
{
	ev->kind = kind;
	return kind;
}

static enum http_fetch_kind fail_fetch(struct http_fetch *f, int err, const char *why,
				       struct http_fetch_event *ev)
{
	f->state = ENDED;
	ev->err = err;
	ev->why = why;
	return report_kind(ev, HTTP_FETCH_ERROR);
}

/* Returns HTTP_FETCH_NONE, or an error if the connection has ended. */
static enum http_fetch_kind await_bytes(struct http_fetch *f, struct http_fetch_event *ev)
{
	if (f->eof)
		return fail_fetch(f, ERR_IO, "the server closed the connection before its answer "
				  "was complete", ev);
	return report_kind(ev, HTTP_FETCH_NONE);
}

static const char *head_error(int err)
{
	if (err == ERR_LIMIT)
		return "the head of the answer is too large";
	if (err == ERR_UNSUPPORTED)
		return "the answer uses an unknown HTTP version or transfer coding";
	return "the answer is not HTTP";
}

/* Handles the final response's head, n bytes at the front of `in`. */
static enum http_fetch_kind take_response_head(struct http_fetch *f, size_t n,
					       struct http_fetch_event *ev)
{
	struct slice method = f->is_head ? SLICE("HEAD") : SLICE("GET");
	enum http_body_kind kind = http_response_body(&ev->head, method);

	f->head_len = n;
	if (ev->head.status == 101) {
		f->state = UPGRADED;
		return report_kind(ev, HTTP_FETCH_HEAD);
	}
	http_body_init(&f->body, kind, ev->head.content_length);
	f->keep_alive = (uint8_t)ev->head.keep_alive;
	if (f->mode == HTTP_FETCH_PIECES)
		f->taken = n;
	else if (kind == HTTP_BODY_LENGTH && ev->head.content_length > f->body_max)
		return fail_fetch(f, ERR_LIMIT, "the answer is too large", ev);
	f->state = BODY;
	return report_kind(ev, HTTP_FETCH_HEAD);
}

static enum http_fetch_kind next_response_head(struct http_fetch *f, struct http_fetch_event *ev)
{
	for (;;) {
		int n = http_parse_response(buf_slice(&f->in), f->seen, &ev->head);

		if (n == ERR_MORE) {
			f->seen = f->in.len;
			return await_bytes(f, ev);
		}
		f->seen = 0;
		if (n < 0)
			return fail_fetch(f, n, head_error(n), ev);
		if (ev->head.status == 101 && !f->wants_upgrade)
			return fail_fetch(f, ERR_INVALID, "the server changed the protocol without "
							  "being asked",
					  ev);
		if (ev->head.status >= 200 || ev->head.status == 101)
			return take_response_head(f, (size_t)n, ev);
		/* Skip interim responses that were not requested (RFC 9110 15.2). */
		if (++f->interim > HTTP_FETCH_INTERIM_MAX)
			return fail_fetch(f, ERR_LIMIT, "too many interim answers", ev);
		buf_consume(&f->in, (size_t)n);
	}
}

/* Completes the exchange; `used` bytes of `in` belong to it. */
static enum http_fetch_kind finish_exchange(struct http_fetch *f, size_t used,
					    struct http_fetch_event *ev)
{
	if (used < f->in.len || f->eof)
		f->keep_alive = 0;
	f->state = f->keep_alive ? FREE : ENDED;
	return report_kind(ev, HTTP_FETCH_DONE);
}

static enum http_fetch_kind next_whole(struct http_fetch *f, struct http_fetch_event *ev)
{
	int got = http_body_collect(&f->body, &f->in, f->head_len, &f->body_len, f->body_max);
	int n;

	if (got == ERR_FULL)
		return fail_fetch(f, ERR_LIMIT, "the answer is too large", ev);
	if (got < 0 && got != ERR_MORE)
		return fail_fetch(f, got, "the answer's chunks are damaged", ev);
	if (got == ERR_MORE && !(f->eof && http_body_may_end(&f->body)))
		return await_bytes(f, ev);
	n = http_parse_response((struct slice){ f->in.data, f->head_len }, 0, &ev->head);
	assert(n == (int)f->head_len);
	ev->body = (struct slice){ f->in.data + f->head_len, f->body_len };
	if (f->follower && ev->head.status < 500) {
		f->follower->status = ev->head.status;
		f->follower->body = arena_copy(f->followers->arena, ev->body);
		f->followers->answered++;
	}
	if (f->followers && f->followers->answered < f->followers->count) {
		f->taken = f->head_len + f->body_len;
		f->state = f->keep_alive && ev->head.status < 500 ? FOLLOWED : ENDED;
		return report_kind(ev, HTTP_FETCH_DONE);
	}
	return finish_exchange(f, f->head_len + f->body_len, ev);
}

/* Reads as many of the followers' answers as have arrived. */
static enum http_fetch_kind next_followers(struct http_fetch *f, struct http_fetch_event *ev)
{
	do {
		if (f->state == FOLLOWED) {
			buf_consume(&f->in, f->taken);
			await_head(f);
			f->follower = &f->followers->items[f->followers->answered];
		}
		(void)(f->state == HEAD ? next_response_head : next_whole)(f, ev);
	} while (ev->kind != HTTP_FETCH_NONE && http_fetch_is_followed(f));
	return report_kind(ev, HTTP_FETCH_NONE);
}

static enum http_fetch_kind next_body_piece(struct http_fetch *f, struct http_fetch_event *ev)
{
	struct slice rest = { f->in.data + f->taken, f->in.len - f->taken };
	size_t used;
	int got = http_body_read(&f->body, rest, &used, &ev->body);

	f->taken += used;
	ev->chunk_left = http_body_chunk_left(&f->body);
	if (got == 1)
		return report_kind(ev, HTTP_FETCH_PIECE);
	if (got == ERR_MORE) {
		assert(f->taken == f->in.len);
		buf_reset(&f->in);
		f->taken = 0;
		if (!(f->eof && http_body_may_end(&f->body)))
			return await_bytes(f, ev);
	} else if (got < 0) {
		return fail_fetch(f, got, "the answer's chunks are damaged", ev);
	}
	return finish_exchange(f, f->taken, ev);
}

enum http_fetch_kind http_fetch_next(struct http_fetch *f, struct http_fetch_event *ev)
{
	switch (http_fetch_is_followed(f) ? FOLLOWED : (enum state)f->state) {
	case FOLLOWED:
		return next_followers(f, ev);
	case HEAD:
		return next_response_head(f, ev);
	case BODY:
		return f->mode == HTTP_FETCH_WHOLE ? next_whole(f, ev) : next_body_piece(f, ev);
	case UPGRADED:
		f->state = ENDED;
		ev->body = (struct slice){ f->in.data + f->head_len, f->in.len - f->head_len };
		return report_kind(ev, HTTP_FETCH_RAW);
	case FREE:
	case ENDED:
		buf_done(&f->in);
		break;
	}
	return report_kind(ev, HTTP_FETCH_NONE);
}

int http_fetch_reusable(const struct http_fetch *f)
{
	return f->state == FREE && f->keep_alive && !f->eof && f->out.len == f->out_sent;
}
