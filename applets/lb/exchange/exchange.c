/*
 * Implements exchange.h. Each step returns 0 if it must wait. The time limit follows from the state
 * (limit_of_exchange), so no step sets a timer. A step may end the exchange: then the streams and
 * the pool are gone, but the struct stays.
 */
#include "applets/lb/exchange/exchange.h"
#include "applets/lb/exchange/error_page.h"
#include "applets/lb/exchange/forwarded.h"
#include "applets/lb/exchange/exchange_hooks.h"
#include "base/mem.h"

enum {
	STEPS_MAX = 4, /* steps in one call of exchange_run */
	/* the most backends that receive one request, which may be what crashes them */
	SENDS_MAX = 2,
	REFUSALS_MAX = 8, /* an HTTP/2 refusal within this many attempts is not a backend failure */
	SHARED_TRIES_MAX = 3, /* attempts on connections that other requests opened */
	/* a connection that has been idle for less than this is assumed to be still open */
	FRESH_MS = 1000,
	/* extra time for each byte of a request's body: at least 100 bytes a second */
	BYTE_MS = 10,
	/* bytes that a client may send before lb reads them: one HTTP/2 window */
	UNREAD_BODY_MAX = 64 << 10,
	ENDLESS_MS = INT32_MAX, /* no timeout: TCP keepalive detects a dead peer */
};

void exchange_host_init(struct exchange_host *h)
{
	h->holding =
		(struct lb_holding){ .count_max = QUEUE_HELD_MAX, .bytes_max = QUEUE_BYTES_MAX };
	map_init(&h->error_pages);
	buf_init(&h->error_body, SIZE_MAX / 2); /* needs at most a few times ROUTE_PAGE_MAX */
	message_init(&h->answer);
	buf_init(&h->scratch, MESSAGE_BYTES_MAX);
	buf_init(&h->packed, SIZE_MAX / 2); /* a little more than a piece */
}

void exchange_host_done(struct exchange_host *h)
{
	map_done_with_values(&h->error_pages);
	buf_done(&h->error_body);
	message_done(&h->answer);
	buf_done(&h->scratch);
	buf_done(&h->packed);
}

void exchange_init(struct lb_exchange *x)
{
	message_init(&x->request);
	buf_init(&x->body, SIZE_MAX / 2); /* at most a piece more than ROUTE_BUFFER_MAX */
	x->phase = EXCHANGE_OVER;
}

void exchange_done(struct lb_exchange *x)
{
	message_done(&x->request);
	buf_done(&x->body);
}

static unsigned state_of_stream(struct http_stream *s)
{
	return s ? s->kind->state(s) : 0;
}

static void own_stream(struct lb_exchange *x, struct http_stream *s)
{
	s->wake = x->caller.host->wake;
	s->owner = x->caller.context;
}

static void count_exchange_bytes(struct lb_exchange *x)
{
	size_t now = x->phase ? sizeof(*x) + x->request.bytes.len + x->body.len : 0;

	*x->caller.host->held += now - x->held;
	x->held = now;
}

size_t exchange_weigh(const struct lb_exchange *x, size_t (*weigh_upstream)(struct http_stream *s))
{
	size_t bytes = 0;

	for (; x; x = x->answer ? x->answer->exchange : NULL)
		bytes += x->held + (x->upstream ? weigh_upstream(x->upstream) : 0);
	return bytes;
}

/* Returns the first middleware to call. Returns an empty table for an exchange that exchange_ask
 * started, and for a route without middlewares. */
static const struct lb_middleware *first_middleware(const struct lb_exchange *x)
{
	static const struct lb_middleware none;

	return x->has_hooks ? x->caller.host->middlewares : &none;
}

/* Leaves the time in which lb reads the client's body out of the response time. */
static void discount_upload(struct lb_exchange *x)
{
	if (x->upload_ms)
		x->waiting_ms += x->now_ms - x->upload_ms;
	x->upload_ms = x->now_ms;
}

/* ---- the end ---- */

static void leave_backend(struct lb_exchange *x, enum stream_end how)
{
	if (x->upstream)
		x->upstream->kind->end(x->upstream, how);
	if (x->backend) {
		pool_close(x->backend);
		queue_wake(x->pool);
	}
	x->upstream = NULL;
	x->backend = NULL;
}

/* Releases the exchange's backend, streams and memory. An exchange that exchange_ask started keeps
 * its answer. */
static void release_exchange(struct lb_exchange *x, enum lb_reason reason, enum stream_end how)
{
	enum stream_end well = x->seen & REWRITE_LOGIN ? STREAM_PRIVATE : STREAM_DONE;

	leave_backend(x, reason ? STREAM_ABORT : well);
	if (x->pool)
		queue_leave(x->pool, &x->waiter);
	pool_release(x->pool);
	x->pool = NULL;
	if (x->trailers)
		message_done(x->trailers);
	mem_free(x->trailers);
	x->caller.stream->kind->end(x->caller.stream, how);
	x->phase = EXCHANGE_OVER;
	count_exchange_bytes(x);
}

static void drop_inner_exchange(struct lb_exchange *x)
{
	struct exchange_answer *a = x->answer;

	if (!a)
		return;
	if (a->exchange->phase != EXCHANGE_OVER)
		release_exchange(a->exchange, LB_CLIENT_GONE, STREAM_ABORT);
	exchange_done(a->exchange);
	mem_free(a->exchange);
	message_done(&a->head);
	buf_done(&a->body);
	mem_free(a);
	x->answer = NULL;
}

static void close_exchange(struct lb_exchange *x, enum lb_reason reason, enum stream_end how)
{
	if (!x->status) {
		if (!x->is_up_done)
			discount_upload(x);
		x->response_ms = x->now_ms - x->waiting_ms;
	}
	struct lb_access access = { .from = x->caller.from,
				    .id = x->id,
				    .request = &x->request,
				    .host = x->sent_host,
				    .target = x->sent_target,
				    .backend = x->backend,
				    .status = x->status ? x->status : report_reasons[reason].status,
				    .tries = x->tries,
				    .reason = reason,
				    .bytes = x->bytes,
				    .response_ms = x->response_ms,
				    .held_ms = x->tries && !x->waiter.is_queued ? x->held_ms :
										  x->response_ms,
				    .duration_ms = x->now_ms - x->begin_ms };

	/* Once a backend is chosen, lb itself sends no status other than that of the failure
	 * reason. So any other status came from the backend. */
	access.is_served = x->backend && access.status != report_reasons[reason].status;
	if (!x->is_inner)
		x->caller.host->account(x, &access);
	for (const struct lb_middleware *m = first_middleware(x); x->notes && m->name; m++)
		if (m->end)
			m->end(x);
	drop_inner_exchange(x);
	release_exchange(x, reason, how);
}

void exchange_abort(struct lb_exchange *x, enum lb_reason reason, uint64_t now_ms)
{
	x->now_ms = now_ms;
	if (x->phase != EXCHANGE_OVER)
		close_exchange(x, reason, STREAM_ABORT);
}

/* ---- to the client ---- */

/* Passes a piece of the final response through the hooks to the client. */
static void deliver_piece(struct lb_exchange *x, struct http_piece *piece)
{
	for (const struct lb_middleware *m = first_middleware(x); m->name; m++) {
		if (piece->head && m->response)
			m->response(x, piece->head);
		if (m->body)
			m->body(x, piece);
	}
	if (piece->head) {
		x->status = piece->head->status;
		x->response_ms = x->now_ms - x->waiting_ms;
	}
	x->bytes += piece->data.len;
	x->is_down_done = (uint8_t)piece->is_last;
	if (piece->head || piece->data.len || piece->is_last)
		x->caller.stream->kind->write(x->caller.stream, piece);
}

struct http_message *exchange_new_answer(struct lb_exchange *x, int status)
{
	struct http_message *head = &x->caller.host->answer;

	message_reset(head);
	head->status = (uint16_t)status;
	return head;
}

static void send_own_answer(struct lb_exchange *x, struct http_message *head, struct slice body,
			    enum lb_reason reason)
{
	struct http_piece piece = { .head = head, .is_last = 1 };

	head->has_length = 1;
	head->length = body.len;
	head->has_body = body.len && !slice_is(message_part(&x->request, HTTP_METHOD), "HEAD");
	head->ends_connection = reason == LB_BAD_REQUEST || reason == LB_UNSUPPORTED;
	if (head->has_body)
		piece.data = body;
	deliver_piece(x, &piece);
	close_exchange(x, reason, STREAM_DONE);
}

void exchange_answer(struct lb_exchange *x, struct http_message *head, struct slice body)
{
	send_own_answer(x, head, body, LB_FINE);
}

static const char *find_error_page(const struct lb_exchange *x)
{
	const char *name = x->pool && !x->is_inner ? x->pool->route->error_page : NULL;

	return name ? map_get(&x->caller.host->error_pages, slice_of(name)) : NULL;
}

void exchange_refuse_with(struct lb_exchange *x, enum lb_reason reason, const char *name,
			  struct slice value)
{
	struct buf *body = &x->caller.host->error_body;
	struct http_message *head;

	if (x->status) {
		close_exchange(x, reason, STREAM_ABORT);
		return;
	}
	head = exchange_new_answer(x, report_reasons[reason].status);
	buf_reset(body);
	error_page_write(&x->request, reason, find_error_page(x), head, body);
	if (name)
		message_add(head, slice_of(name), value);
	send_own_answer(x, head, buf_slice(body), reason);
}

void exchange_refuse(struct lb_exchange *x, enum lb_reason reason)
{
	if (reason == LB_CLIENT_RATE)
		exchange_refuse_with(x, reason, "Retry-After", SLICE("1"));
	else if (report_reasons[reason].status == 503)
		exchange_refuse_with(x, reason, "Retry-After", SLICE("30"));
	else
		exchange_refuse_with(x, reason, NULL, SLICE(""));
}

/* ---- to the backend ---- */

static bool is_repeatable(const struct lb_exchange *x)
{
	return x->has_all_sent && rewrite_is_idempotent(message_part(&x->request, HTTP_METHOD));
}

bool exchange_needs_new_connection(const struct lb_exchange *x)
{
	return x->tries >= SHARED_TRIES_MAX;
}

enum lb_reason exchange_reason_of_queue(const struct lb_waiter *w, enum lb_reason failure)
{
	switch (w->outcome) {
	case QUEUE_BUSY:
		return LB_BUSY;
	case QUEUE_ABSENT:
		return LB_NO_BACKEND;
	case QUEUE_UNREACHABLE:
		return LB_UNREACHABLE;
	case QUEUE_OVERFLOW:
		return LB_HOLD_FULL;
	case QUEUE_WAITS:
	case QUEUE_EXHAUSTED:
		break;
	}
	return failure;
}

/* Returns how much of the body may arrive while the request waits. */
static size_t weigh_unread_body(const struct lb_exchange *x)
{
	if (x->is_up_done)
		return 0;
	return x->request.has_length && x->request.length < UNREAD_BODY_MAX ?
		       (size_t)x->request.length :
		       UNREAD_BODY_MAX;
}

/* Tries the next backend. Returns false if the request waits in the queue. */
static bool choose_backend(struct lb_exchange *x)
{
	struct lb_pool *p = x->pool;
	int err;
	uint64_t age_ms = is_repeatable(x) && x->is_up_done ? LB_UNUSED_MS : FRESH_MS;

	x->choice.now_ms = x->now_ms;
	x->held_ms = x->now_ms - x->waiting_ms;
	x->waiter.bytes = (uint32_t)(x->held + weigh_unread_body(x));
	/* Wait for a restarting backend only if no backend has failed on this request, so that the
	 * same backend does not receive the request again after its restart. */
	x->waiter.may_be_held = !x->sends && x->failure != LB_BACKEND_TLS;
	x->backend = queue_pick(p, &x->waiter, &x->choice);
	if (x->waiter.is_queued)
		return false;
	if (!x->backend) {
		exchange_refuse(x, exchange_reason_of_queue(&x->waiter, x->failure));
		return true;
	}
	struct http_message *head = &x->request;
	enum lb_reason refusal = x->has_hooks ? exchange_hooks_attempt(x, &head) : LB_FINE;

	if (refusal) {
		exchange_refuse(x, refusal);
		return true;
	}
	err = x->caller.host->connect(x, x->tries || x->waiter.is_probe ? 0 : age_ms, &x->upstream);
	x->tries++;
	if (err == 0) {
		struct http_piece all = { head, buf_slice(&x->body), x->is_up_done, x->trailers };

		own_stream(x, x->upstream);
		x->was_down = x->backend->down;
		x->since_ms = x->written_ms = x->now_ms;
		x->upstream->kind->write(x->upstream, &all);
	} else if (err == ERR_LIMIT) {
		exchange_refuse(x, LB_NO_ROOM);
	} else {
		pool_failed(p, x->backend, x->now_ms);
		leave_backend(x, STREAM_ABORT);
		x->failure = LB_UNREACHABLE;
	}
	return true;
}

/* What a failed try says about its backend. */
enum failed_try {
	TRY_WAS_STALE, /* no failure: the server closed a reused connection */
	TRY_HANGS, /* the backend answers no request */
	TRY_WAS_NOT_SENT, /* the backend takes no connection */
	TRY_HAS_STALLED, /* no failure: a response that has begun may have nothing to send */
	TRY_HAS_FAILED, /* the backend accepted the request, and then failed on it */
};

static bool is_stale_connection(const struct lb_exchange *x, enum lb_reason reason, unsigned state)
{
	/* A server may close an unused connection at any time (RFC 9112 9.3.1). */
	if (reason != LB_BACKEND_GONE || !(state & STREAM_REUSED) || x->status)
		return false;
	/* An HTTP/2 server reports which requests it has not processed (RFC 9113 8.7). */
	return x->tries < (state & STREAM_SENT ? SENDS_MAX : REFUSALS_MAX);
}

static bool is_backend_hanging(const struct lb_exchange *x, enum lb_reason reason)
{
	if (reason != LB_SLOW_BACKEND || x->status)
		return false;
	/* If the request has already failed at another backend, the request may be the cause, so do
	 * not blame this backend. */
	if (x->sends)
		return false;
	/* If the backend answers others, then only this request is slow. */
	return x->backend->down || x->backend->answered_ms < (x->since_ms + x->now_ms) / 2;
}

/* `state` is the state of the stream to the backend. */
static enum failed_try classify_failed_try(const struct lb_exchange *x, enum lb_reason reason,
					   unsigned state)
{
	if (is_stale_connection(x, reason, state))
		return TRY_WAS_STALE;
	if (is_backend_hanging(x, reason))
		return TRY_HANGS;
	if (!(state & STREAM_SENT))
		return TRY_WAS_NOT_SENT;
	return x->status && reason == LB_SLOW_BACKEND ? TRY_HAS_STALLED : TRY_HAS_FAILED;
}

/* Returns true if a request that reached one backend may be sent to another. Counts the backends
 * that may have worked on the request. */
static bool take_further_send(struct lb_exchange *x, enum lb_reason reason, enum failed_try failure)
{
	struct http_stream *client = x->caller.stream;

	if (!is_repeatable(x))
		return false;
	if (failure == TRY_WAS_STALE)
		return true;
	/* A backend that is slow or answers badly is no reason to ask another. */
	if (reason != LB_BACKEND_GONE && failure != TRY_HANGS)
		return false;
	if (++x->sends >= SENDS_MAX)
		return false;
	/* Do not retry if the client has hung up. */
	return !client->kind->has_hung_up || !client->kind->has_hung_up(client);
}

/* Ends a failed attempt. If the request can safely be repeated, the next step chooses another
 * backend; otherwise the client receives an error. */
static void fail_try(struct lb_exchange *x, enum lb_reason reason)
{
	const unsigned state = state_of_stream(x->upstream);
	const enum failed_try failure = classify_failed_try(x, reason, state);
	const bool was_sent = (state & STREAM_SENT) != 0;
	/* A request that no backend has received may go to the next one, if lb still has all of
	 * it. */
	const bool may_repeat = was_sent ? take_further_send(x, reason, failure) : x->has_all_sent;

	x->failure = was_sent || reason == LB_BACKEND_TLS ? reason : LB_UNREACHABLE;
	switch (failure) {
	case TRY_HANGS:
	case TRY_WAS_NOT_SENT:
		pool_failed(x->pool, x->backend, x->now_ms);
		break;
	case TRY_HAS_FAILED:
		pool_answered(x->pool, x->backend, 0, x->now_ms);
		break;
	case TRY_WAS_STALE:
	case TRY_HAS_STALLED:
		break;
	}
	/* A client that has the head of one response cannot get another. */
	if (x->status || !may_repeat)
		exchange_refuse(x, reason);
	else
		leave_backend(x, STREAM_ABORT);
}

/* Some servers merge trailers into the header fields. A trailer could then forge the user's name,
 * or restore a field that the route removes. */
static void clean_request_trailers(const struct lb_exchange *x, struct http_message *trailers)
{
	const struct lb_settings *s = &x->pool->route->set;

	if (x->pool->guard || x->pool->has_guests || s->request_header.count ||
	    s->request_header_secret.count)
		message_reset(trailers);
	else
		(void)rewrite_fields(trailers, 0);
}

/* Returns true if lb keeps this piece of the body for a retry. `state` is the state of the stream
 * to the backend. */
static bool may_keep_piece(const struct lb_exchange *x, const struct http_piece *piece,
			   unsigned state)
{
	/* The route asks for the whole body before the first try. */
	if (x->is_buffering)
		return true;
	/* Only HTTP/2 refuses a request after a part of its body, and only before a response. */
	if (!(state & STREAM_SHARED) || x->status)
		return false;
	return !piece->trailers && x->body.len + piece->data.len <= EXCHANGE_REPLAY_MAX;
}

/* Each uploaded byte extends the time limit a little, so a client cannot hold a request open with
 * one byte a minute. */
static void note_upload_progress(struct lb_exchange *x, size_t bytes)
{
	x->written_ms = x->now_ms;
	x->since_ms += bytes * BYTE_MS;
	/* Unused time does not accumulate. After the body, and in a tunnel, the timeout starts
	 * again. */
	if (x->since_ms > x->now_ms || x->is_up_done || x->is_tunnel)
		x->since_ms = x->now_ms;
}

/* `state` is the state of the stream to the backend. */
static void take_body_piece(struct lb_exchange *x, const struct http_piece *piece, unsigned state)
{
	x->body_bytes += piece->data.len;
	/* The size limit does not apply to the bytes of a tunnel. */
	if (x->body_max && x->body_bytes > x->body_max && !x->is_tunnel) {
		exchange_refuse(x, LB_LARGE_BODY);
		return;
	}
	if (piece->trailers)
		clean_request_trailers(x, piece->trailers);
	if (!may_keep_piece(x, piece, state))
		x->has_all_sent = 0;
	if (x->has_all_sent) {
		buf_add_slice(&x->body, piece->data);
		count_exchange_bytes(x);
	}
	x->is_up_done = (uint8_t)piece->is_last;
	if (!x->is_buffering)
		x->upstream->kind->write(x->upstream, piece);
	note_upload_progress(x, piece->data.len);
}

static int pass_request_body(struct lb_exchange *x)
{
	struct http_piece piece;

	/* After "101 Switching Protocols", the client's further bytes pass like a second body. */
	if (x->is_up_done && x->status == 101 && !x->is_tunnel) {
		x->is_tunnel = 1;
		x->is_up_done = 0;
	}
	if (x->is_up_done)
		return 0;
	const unsigned state = state_of_stream(x->upstream);

	if (state & (STREAM_BLOCKED | STREAM_BROKEN))
		return 0;
	discount_upload(x);
	const int got = x->caller.stream->kind->read(x->caller.stream, &piece);

	if (got == 0)
		return 0;
	if (got == ERR_INVALID)
		exchange_refuse(x, LB_BAD_REQUEST);
	else if (got < 0)
		close_exchange(x, LB_CLIENT_GONE, STREAM_ABORT);
	else if (piece.data.len || piece.is_last)
		take_body_piece(x, &piece, state);
	return 1;
}

/* Returns true if the head is the final one. */
static bool take_backend_head(struct lb_exchange *x, const struct http_piece *piece)
{
	struct http_message *head = piece->head;

	if (head->status == 101 && (!message_part(&x->request, HTTP_UPGRADE).len ||
				    !message_part(head, HTTP_UPGRADE).len)) {
		fail_try(x, LB_BAD_RESPONSE);
		return false;
	}
	x->seen |= rewrite_fields(head, 1) & ~(unsigned)REWRITE_GRPC;
	if (head->status >= 200 || head->status == 101) {
		pool_answered(x->pool, x->backend, head->status, x->now_ms);
		return true;
	}
	x->caller.stream->kind->write(x->caller.stream, piece);
	return false;
}

static int pass_response(struct lb_exchange *x)
{
	struct http_piece piece;
	int got;

	if (x->is_down_done || (state_of_stream(x->caller.stream) & STREAM_BLOCKED))
		return 0;
	got = x->upstream->kind->read(x->upstream, &piece);
	if (got == ERR_DENIED)
		fail_try(x, LB_BACKEND_TLS);
	else if (got < 0)
		fail_try(x, got == ERR_INVALID ? LB_BAD_RESPONSE : LB_BACKEND_GONE);
	if (got <= 0)
		return got < 0;
	if (piece.head ? !take_backend_head(x, &piece) : !x->status)
		return 1;
	if (piece.trailers)
		(void)rewrite_fields(piece.trailers, 0);
	deliver_piece(x, &piece);
	x->since_ms = x->now_ms;
	return 1;
}

static void begin_buffering(struct lb_exchange *x)
{
	struct http_message *request = &x->request;

	x->is_buffering = request->has_body && !(x->seen & REWRITE_GRPC) &&
			  (!request->has_length || request->length <= ROUTE_BUFFER_MAX);
	if (!x->is_buffering || !slice_is_nocase(message_find(request, "expect"), "100-continue"))
		return;
	message_remove(request, SLICE("expect"));
	x->caller.stream->kind->write(x->caller.stream,
				      &(struct http_piece){ .head = exchange_new_answer(x, 100) });
}

/* Reads the body before a backend is chosen. The rest of a large body passes as it comes. */
static int buffer_request_body(struct lb_exchange *x)
{
	if (!x->is_up_done && x->body.len <= ROUTE_BUFFER_MAX)
		return pass_request_body(x);
	if (x->is_up_done) {
		x->request.has_length = 1;
		x->request.length = x->body.len;
	}
	x->is_buffering = 0;
	return 1;
}

static int step_forward(struct lb_exchange *x)
{
	int moved;

	if (!x->upstream)
		return x->is_buffering ? buffer_request_body(x) : choose_backend(x);
	if (x->waiter.is_probe && (state_of_stream(x->upstream) & STREAM_SENT))
		queue_note_return(x->pool, &x->waiter, x->backend, x->now_ms);
	if (x->is_down_done && (x->status != 101 || (x->is_tunnel && x->is_up_done) ||
				(state_of_stream(x->upstream) & STREAM_BROKEN))) {
		close_exchange(x, LB_FINE, STREAM_DONE);
		return 1;
	}
	moved = pass_request_body(x);
	return (x->phase != EXCHANGE_OVER && pass_response(x)) || moved;
}

/* ---- time limits ---- */

/* What an exchange waits for. */
enum wait_kind {
	WAIT_FOR_CLIENT, /* to send a body that lb buffers, or to take the response */
	WAIT_FOR_UPLOAD, /* the backend has the head, and would take more of the body */
	WAIT_IN_QUEUE,
	WAIT_BRIEFLY, /* for a connection, while there is another backend */
	WAIT_FOR_CONNECTION, /* until the request is sent */
	WAIT_FOR_HEAD,
	WAIT_FOR_BODY,
};

/* Returns true if lb waits only briefly for a connection to this backend before it tries another
 * one. `state` is the state of the stream to the backend. */
static bool may_pass_backend(const struct lb_exchange *x, unsigned state)
{
	const struct option_number limit = x->pool->route->set.connect_timeout;

	if ((state & STREAM_CONNECTED) || !x->choice.others)
		return false;
	/* A connect-timeout that the route sets takes precedence. */
	return !limit.given && limit.value == route_default.set.connect_timeout.value;
}

static bool awaits_upload(const struct lb_exchange *x, unsigned state)
{
	/* The backend must be able to take more. */
	if (!(state & STREAM_SENT) || (state & STREAM_BLOCKED))
		return false;
	return !x->is_up_done && !x->status;
}

static enum wait_kind classify_wait(const struct lb_exchange *x, unsigned state)
{
	if (x->is_buffering || (state_of_stream(x->caller.stream) & STREAM_BLOCKED))
		return WAIT_FOR_CLIENT;
	if (!x->upstream)
		return WAIT_IN_QUEUE;
	if (awaits_upload(x, state))
		return WAIT_FOR_UPLOAD;
	if (may_pass_backend(x, state))
		return WAIT_BRIEFLY;
	if (!(state & STREAM_SENT))
		return WAIT_FOR_CONNECTION;
	return x->status ? WAIT_FOR_BODY : WAIT_FOR_HEAD;
}

/* A call of gRPC has its own deadline, and may be silent in both directions. */
static bool is_grpc_call(const struct lb_exchange *x, unsigned state)
{
	return (x->seen & REWRITE_GRPC) && (state & STREAM_SHARED);
}

static bool is_open_tunnel(const struct lb_exchange *x)
{
	return x->status == 101 && !x->is_up_done && !x->is_down_done;
}

static bool has_event_stream(const struct lb_exchange *x)
{
	return x->status && (x->seen & REWRITE_EVENTS);
}

/* gRPC calls, tunnels and event streams have no idle timeout, unless the route sets one. */
static int64_t limit_of_silence(const struct lb_exchange *x, unsigned state)
{
	const struct option_number idle = x->pool->route->set.idle_timeout;

	if (idle.given)
		return idle.value;
	if (is_grpc_call(x, state) || is_open_tunnel(x) || has_event_stream(x))
		return ENDLESS_MS;
	return idle.value;
}

/* Returns the time at which to abort an endless exchange with a task that is stopping, or
 * UINT64_MAX for never. A route's last task stops only after its open requests, and all new
 * requests wait meanwhile. A stream whose events keep coming may be an answer that is nearly
 * complete. */
static uint64_t find_eviction_ms(const struct lb_exchange *x)
{
	if (!x->backend || !x->backend->gone || x->pool->backend_count || !x->pool->hold_ms)
		return UINT64_MAX;
	if (is_open_tunnel(x))
		return x->now_ms;
	return has_event_stream(x) ? x->since_ms + EXCHANGE_QUIET_MS : UINT64_MAX;
}

/* Returns how long the current wait may last, and sets *reason to the error for a timeout. */
static int64_t limit_of_exchange(const struct lb_exchange *x, enum lb_reason *reason)
{
	const struct lb_settings *s = &x->pool->route->set;
	const unsigned state = state_of_stream(x->upstream);

	*reason = LB_SLOW_BACKEND;
	switch (classify_wait(x, state)) {
	case WAIT_FOR_CLIENT:
		*reason = LB_SLOW_CLIENT;
		return s->idle_timeout.value;
	case WAIT_FOR_UPLOAD:
		*reason = LB_SLOW_CLIENT;
		return limit_of_silence(x, state);
	case WAIT_IN_QUEUE:
		*reason = LB_BUSY;
		return s->response_timeout.value + (x->waiter.held_ms ? s->hold.value : 0);
	case WAIT_BRIEFLY:
		return LB_PASS_MS;
	case WAIT_FOR_CONNECTION:
		return s->connect_timeout.value;
	case WAIT_FOR_HEAD:
		if (is_grpc_call(x, state) && !s->response_timeout.given)
			return ENDLESS_MS;
		break;
	case WAIT_FOR_BODY:
		return limit_of_silence(x, state);
	}
	return s->response_timeout.value;
}

/* During an upload, the time limit is extended only by the time that the backend took. In HTTP/2
 * every piece counts as progress, so otherwise one byte a minute would hold the request open. */
static void note_stream_progress(struct lb_exchange *x, struct http_stream *s)
{
	if (!s || !s->has_moved)
		return;
	s->has_moved = 0;
	if (s == x->upstream && !x->is_up_done && x->since_ms < x->written_ms)
		x->since_ms += x->now_ms - x->written_ms;
	else
		x->since_ms = x->now_ms;
	x->written_ms = x->now_ms;
}

/* Returns true if a waiting request should leave a backend that has gone down meanwhile. */
static bool should_leave_backend(const struct lb_exchange *x)
{
	if (!x->backend->down || x->was_down)
		return false;
	/* The request already has a response, or is already at its second backend. */
	if (x->status || x->sends)
		return false;
	return x->choice.others && is_repeatable(x);
}

/* Handles an expired time limit. Returns the time at which to check again. */
static uint64_t watch_exchange(struct lb_exchange *x)
{
	enum lb_reason reason;
	uint64_t at_ms = x->since_ms + (uint64_t)limit_of_exchange(x, &reason);
	uint64_t look_ms = find_eviction_ms(x);
	int is_late = at_ms <= x->now_ms;

	if (look_ms <= x->now_ms) {
		close_exchange(x, LB_FINE, STREAM_ABORT);
		return x->now_ms;
	}
	if (reason == LB_SLOW_BACKEND && (is_late || should_leave_backend(x))) {
		/* Do not repeat a request that has timed out after it was sent: the backend may
		 * still be working on it. */
		x->has_all_sent &= !is_late || !(state_of_stream(x->upstream) & STREAM_SENT);
		fail_try(x, reason);
		return x->now_ms;
	}
	if (is_late && (state_of_stream(x->caller.stream) & STREAM_BLOCKED))
		close_exchange(x, reason, STREAM_ABORT);
	else if (is_late)
		exchange_refuse(x, reason);
	else if (x->waiter.is_queued)
		look_ms = queue_next_look(x->pool, &x->waiter, x->now_ms);
	else if (!x->status && x->pool->route->set.check)
		look_ms = x->now_ms + EXCHANGE_LOOK_MS;
	if (is_late)
		return x->now_ms;
	return look_ms < at_ms ? look_ms : at_ms;
}

static uint64_t run_forward(struct lb_exchange *x)
{
	note_stream_progress(x, x->caller.stream);
	note_stream_progress(x, x->upstream);
	for (int steps = 0; steps < STEPS_MAX && x->phase == EXCHANGE_FORWARD; steps++)
		if (!step_forward(x))
			return watch_exchange(x);
	return x->now_ms;
}

/* ---- new requests ---- */

static void open_exchange(struct lb_exchange *x, const struct exchange_caller *caller,
			  uint64_t now_ms)
{
	size_t kept = offsetof(struct lb_exchange, caller);

	memset((char *)x + kept, 0, offsetof(struct lb_exchange, id) + 1 - kept);
	buf_reset(&x->body);
	x->caller = *caller;
	x->phase = EXCHANGE_HOOKS;
	x->now_ms = x->begin_ms = x->since_ms = x->waiting_ms = now_ms;
	x->source = origin_source(caller->from->address[0]);
	x->failure = LB_NO_BACKEND;
	x->has_all_sent = 1;
	x->choice = (struct lb_request){ .client = caller->from->address[0],
					 .zone = caller->host->router->zone,
					 .random = rng_next(caller->host->rng) };
	x->waiter.holding = &caller->host->holding;
	x->waiter.wake = caller->host->wake;
	x->waiter.context = caller->context;
	x->waiter.waits_at_limit = true;
	own_stream(x, caller->stream);
}

/* Finds the pool of backends for the request. Returns LB_FINE, even if no route matches, or the
 * reason why the request's target is refused. */
static enum lb_reason route_exchange(struct lb_exchange *x)
{
	struct lb_question q = { .request = &x->request,
				 .at = x->caller.at,
				 .from = x->caller.from };
	int n = rewrite_read_target(&x->request, x->host);

	if (n < 0)
		return n == ERR_INVALID ? LB_BAD_REQUEST : LB_UNSUPPORTED;
	x->host_len = (uint8_t)n;
	q.host = (struct slice){ x->host, x->host_len };
	q.path = rewrite_path(&x->request);
	/* A browser reuses one HTTP/2 connection for all names in its certificate. If this name has
	 * a passthrough route, make the browser open a new connection. */
	if (q.at.kind == LB_HTTPS && router_find_passthrough(x->caller.host->router, q.host, q.at))
		return LB_MISDIRECTED;
	x->pool = router_find(x->caller.host->router, &q);
	x->prefix_len = (uint32_t)q.prefix_len;
	if (x->pool) {
		x->pool->holds++;
		x->has_hooks = (uint8_t)exchange_hooks_may_apply(x->pool, q.at.kind);
	}
	if (q.is_too_costly)
		return LB_LARGE_TARGET;
	return q.is_ambiguous ? LB_AMBIGUOUS : LB_FINE;
}

void exchange_add_authority(const struct lb_exchange *x, struct buf *out)
{
	struct slice port = slice_skip(message_part(&x->request, HTTP_AUTHORITY), x->host_len);

	buf_add(out, x->host, x->host_len);
	buf_add_slice(out, slice_skip(port, slice_find(port, ':')));
}

void exchange_begin(struct lb_exchange *x, const struct exchange_caller *caller,
		    const struct http_piece *first, enum lb_reason fault, uint64_t now_ms)
{
	enum lb_reason refusal = fault;

	open_exchange(x, caller, now_ms);
	message_reset(&x->request);
	if (first->head) {
		message_swap(&x->request, first->head);
		refusal = route_exchange(x);
		x->sent_host = x->request.parts[HTTP_AUTHORITY];
		x->sent_target = x->request.parts[HTTP_TARGET];
	}
	if (!fault && !refusal && x->pool)
		refusal = exchange_hooks_normalise_path(x);
	if (fault || refusal) {
		exchange_refuse(x, fault ? fault : refusal);
		return;
	}
	caller->host->serve_own(x);
	if (x->phase != EXCHANGE_OVER && !x->pool)
		exchange_refuse(x, LB_NO_ROUTE);
	if (x->phase == EXCHANGE_OVER)
		return;
	forwarded_clean_request(x);
	buf_add_slice(&x->body, first->data);
	x->body_bytes = first->data.len;
	x->is_up_done = (uint8_t)first->is_last;
	if (first->trailers) {
		x->trailers = mem_new(sizeof(*x->trailers));
		message_init(x->trailers);
		message_swap(x->trailers, first->trailers);
		clean_request_trailers(x, x->trailers);
	}
	x->hook = first_middleware(x);
	count_exchange_bytes(x);
}

void exchange_wait(struct lb_exchange *x)
{
	x->is_waiting = 1;
}

static uint64_t watch_waiting_hook(struct lb_exchange *x)
{
	uint64_t at_ms = x->begin_ms + (uint64_t)x->pool->route->set.response_timeout.value;

	x->is_waiting = 0;
	if (at_ms <= x->now_ms)
		exchange_refuse(x, LB_NO_VERDICT);
	return at_ms;
}

/* Calls the request hooks until one answers or asks. Returns the time of the next call. */
static uint64_t run_request_hooks(struct lb_exchange *x)
{
	if (x->answer && x->answer->exchange->phase != EXCHANGE_OVER) {
		x->answer->exchange->now_ms = x->now_ms;
		if (x->answer->body.len == EXCHANGE_ANSWER_MAX)
			release_exchange(x->answer->exchange, LB_CLIENT_GONE, STREAM_DONE);
		return run_forward(x->answer->exchange);
	}
	for (; x->hook->name; x->hook++) {
		if (x->hook->request)
			x->hook->request(x);
		if (x->is_waiting)
			return watch_waiting_hook(x);
		if (x->phase == EXCHANGE_OVER ||
		    (x->answer && x->answer->exchange->phase != EXCHANGE_OVER))
			return x->now_ms;
		drop_inner_exchange(x);
	}
	if (x->request.bytes.failed) {
		exchange_refuse(x, LB_LARGE_HEAD);
		return x->now_ms;
	}
	x->choice.cookie = x->caller.host->find_login(x);
	if (!x->choice.cookie)
		x->choice.cookie = x->cookie;
	if (x->pool->route->set.buffer > 0)
		begin_buffering(x);
	x->phase = EXCHANGE_FORWARD;
	x->since_ms = x->now_ms;
	return run_forward(x);
}

uint64_t exchange_run(struct lb_exchange *x, uint64_t now_ms)
{
	uint64_t at_ms = 0;

	x->now_ms = now_ms;
	if (x->phase != EXCHANGE_OVER && (state_of_stream(x->caller.stream) & STREAM_BROKEN))
		close_exchange(x, x->is_down_done ? LB_FINE : LB_CLIENT_GONE, STREAM_ABORT);
	else if (x->phase != EXCHANGE_OVER)
		at_ms = x->phase == EXCHANGE_HOOKS ? run_request_hooks(x) : run_forward(x);
	return x->phase == EXCHANGE_OVER ? 0 : at_ms;
}

/* ---- inner exchanges: their client is a struct exchange_answer ---- */

static struct exchange_answer *answer_of_stream(struct http_stream *s)
{
	return (void *)((char *)s - offsetof(struct exchange_answer, stream));
}

static void collect_answer(struct http_stream *s, const struct http_piece *piece)
{
	struct exchange_answer *a = answer_of_stream(s);
	size_t room = EXCHANGE_ANSWER_MAX - a->body.len;

	if (piece->head && piece->head->status >= 200)
		message_swap(&a->head, piece->head);
	buf_add(&a->body, piece->data.data, piece->data.len < room ? piece->data.len : room);
}

static unsigned state_of_answer(struct http_stream *s)
{
	(void)s;
	return 0;
}

static void end_answer(struct http_stream *s, enum stream_end how)
{
	struct exchange_answer *a = answer_of_stream(s);

	if (how != STREAM_ABORT)
		return;
	message_reset(&a->head);
	buf_reset(&a->body);
	a->head.status = report_reasons[LB_BACKEND_GONE].status;
}

void exchange_ask(struct lb_exchange *x, struct lb_pool *pool, struct http_message *request)
{
	/* The request has no body, so nothing reads this stream. */
	static const struct http_stream_kind kind = { .write = collect_answer,
						      .state = state_of_answer,
						      .end = end_answer };
	struct exchange_answer *a = mem_new(sizeof(*a));
	struct lb_exchange *inner = a->exchange = mem_new(sizeof(*inner));
	struct exchange_caller caller = x->caller;

	message_init(&a->head);
	buf_init(&a->body, EXCHANGE_ANSWER_MAX);
	a->stream.kind = &kind;
	caller.stream = &a->stream;
	exchange_init(inner);
	open_exchange(inner, &caller, x->now_ms);
	message_swap(&inner->request, request);
	inner->request.has_body = inner->request.has_length = 0;
	message_set_part(&inner->request, HTTP_UPGRADE, SLICE(""));
	inner->is_inner = inner->is_up_done = 1;
	/* the inner request carries the client's Authorization header */
	inner->seen = x->seen & REWRITE_LOGIN;
	inner->phase = EXCHANGE_FORWARD;
	inner->pool = pool;
	inner->choice.cookie = caller.host->find_login(inner);
	pool->holds++;
	count_exchange_bytes(inner);
	drop_inner_exchange(x);
	x->answer = a;
}
