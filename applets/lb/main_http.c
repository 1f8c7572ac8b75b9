/*
 * HTTP connections of clients: one request after the other, each to the backend of its route.
 *
 * Every event ends in advance_visitor(), which makes all steps that are possible. Only that
 * function frees a connection. The time limit follows from the state (limit_of_visitor), so no step
 * sets a timer. A client that closes after one request never enters epoll.
 */
#include <stdio.h>
#include "applets/lb/certificates.h"
#include "applets/lb/main_wire.h"
#include "applets/lb/rewrite.h"
#include "base/mem.h"
#include "http/write.h"
#include "io/sock.h"

#define CHALLENGES "/.well-known/acme-challenge/"

enum {
	STEPS_MAX = 32,		/* of one connection in an iteration of the loop */
	SENDS_MAX = 2,		/* backends that get one request: it may be what kills them */
	SPARES_MAX = 256,	/* freed exchanges kept, */
	SPARE_BYTES = 2048,	/* each with a buffer of this size at most */
	LOOK_MS = 250,		/* a waiting request looks this often whether its backend is down */
	LINGER_MS = 2000,	/* for reading on after the last response (RFC 9112 9.6) */
	FRESH_MS = 1000,	/* no server closes a connection so soon after a response */
	BYTE_MS = 10,		/* time that a byte of a request's body earns: 100 bytes a second */
};

enum phase {
	RESTING,	/* between two requests */
	HEAD,		/* the handshake or a head has begun */
	EXCHANGE,
	LINGERING,	/* sends the rest and the end; drops what the client still sends */
	CLOSING,	/* sends the rest */
	BROKEN,
};

/* A request and its response. */
struct lb_exchange {
	struct buf request;		/* the first `logged` bytes for the log; then the rewritten
					 * head and the body's first piece, for each try */
	size_t logged, held;
	struct visitor *visitor;
	struct lb_exchange *next, *previous;	/* in the pool's queue; next: or among the spares */
	struct lb_pool *pool;
	struct lb_backend *backend;
	struct lb_upstream *upstream;	/* NULL: the request waits in the queue */
	struct lb_request choice;
	struct lb_body up, down;
	uint64_t begin_ms;
	enum lb_reason failure;		/* of the last try */
	int status;			/* 0: the client has no response's head yet */
	int tries, sends;
	uint8_t minor, is_head, is_upgrade;
	uint8_t is_last;		/* the client has said that no request follows */
	uint8_t closes;			/* the response says so */
	uint8_t is_repeatable;		/* idempotent, and `request` has all that was sent */
	uint8_t is_reusable;		/* the backend's connection */
	uint8_t is_queued, was_down;	/* was_down: the backend, when it was chosen */
	char id[REWRITE_ID_MAX + 1];
};

/* All that an idle client costs. */
struct visitor {
	struct lb_client client;
	struct wire wire;
	struct loop_timer timer;	/* at the time limit, or earlier */
	struct lb_exchange *exchange;
	uint64_t since_ms;		/* the time limit counts from here */
	uint32_t idle_ms;		/* of the last request's route */
	struct origin from;
	uint8_t phase;
	uint8_t is_resting;		/* counted in app->resting */
};

static void advance_visitor(struct visitor *v);

static uint64_t visitor_now(const struct visitor *v)
{
	return loop_now_ms(&v->client.app->loop);
}

static void enter_phase(struct visitor *v, enum phase phase)
{
	v->phase = (uint8_t)phase;
	v->since_ms = visitor_now(v);
}

static struct buf *empty_out(struct visitor *v)
{
	buf_reset(&v->client.app->out);
	return &v->client.app->out;
}

/* ---- the life of an exchange ---- */

static struct lb_exchange *begin_exchange(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	struct lb_exchange *x = app->spare_exchanges;

	if (x) {
		app->spare_exchanges = x->next;
		app->spare_exchange_count--;
		*x = (struct lb_exchange){ .request = x->request };
		buf_reset(&x->request);
	} else {
		x = mem_new(sizeof(*x));
		buf_init(&x->request, LB_TEXT_MAX);
	}
	enter_phase(v, EXCHANGE);
	x->visitor = v;
	x->begin_ms = v->since_ms;
	x->failure = LB_NO_BACKEND;
	v->exchange = x;
	return x;
}

static void wake_first_waiting(struct lb_pool *p)
{
	struct visitor *v = p->waiting ? p->waiting->visitor : NULL;

	if (v)
		lb_wake_by(v->client.app, &v->timer, visitor_now(v));
}

static void set_queued(struct lb_exchange *x, uint8_t is_queued)
{
	struct lb_pool *p = x->pool;

	if (x->is_queued == is_queued)
		return;
	x->is_queued = is_queued;
	if (is_queued) {
		x->next = NULL;
		x->previous = p->last_waiting;
	}
	*(x->previous ? &x->previous->next : &p->waiting) = is_queued ? x : x->next;
	*(x->next ? &x->next->previous : &p->last_waiting) = is_queued ? x : x->previous;
	if (!is_queued)
		wake_first_waiting(p);
}

static void end_exchange(struct visitor *v, enum lb_reason reason)
{
	struct lb_exchange *x = v->exchange;
	struct lb_app *app = v->client.app;

	lb_account(&v->client, x->pool, &(struct lb_access){ .from = &v->from, .id = x->id,
		.request = { x->request.data, x->logged }, .backend = x->backend,
		.status = x->status ? x->status : report_reasons[reason].status, .tries = x->tries,
		.reason = reason, .bytes = x->down.bytes,
		.duration_ms = visitor_now(v) - x->begin_ms });
	if (x->upstream)
		upstream_release(x->upstream, !reason && x->is_reusable && x->up.is_done);
	if (x->backend) {
		pool_close(x->backend);
		wake_first_waiting(x->pool);
	}
	set_queued(x, 0);
	pool_release(x->pool);
	enter_phase(v, !x->closes ? RESTING :
		    x->is_last && x->up.is_done && !v->wire.in_len ? CLOSING : LINGERING);
	v->exchange = NULL;
	app->held -= x->held;
	if (x->up.trailers.data || x->down.trailers.data) {
		buf_done(&x->up.trailers);
		buf_done(&x->down.trailers);
	}
	if (x->request.len > SPARE_BYTES || app->spare_exchange_count == SPARES_MAX) {
		buf_done(&x->request);
		mem_free(x);
		return;
	}
	x->next = app->spare_exchanges;
	app->spare_exchanges = x;
	app->spare_exchange_count++;
}

/* Ends with a reset, so that the client does not take half a response for a whole one. */
static void break_visitor(struct visitor *v, enum lb_reason reason)
{
	if (v->exchange)
		end_exchange(v, reason);
	else
		v->client.app->totals.errors[reason]++;
	sock_reset_on_close(v->wire.watch.fd);
	enter_phase(v, BROKEN);
}

/* Decides whether the connection ends with this response. Returns the header Connection's value. */
static const char *decide_connection(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;

	x->closes |= x->is_last || !x->up.is_done || !v->client.port->listener;
	return x->closes ? "close" : x->minor ? NULL : "keep-alive";
}

/* Sends lb's own response. Its parts must not be in app->out. */
static void answer_visitor(struct visitor *v, struct http_reply reply, enum lb_reason reason)
{
	struct lb_exchange *x = v->exchange;
	struct buf *out = empty_out(v);

	reply.content_type = SLICE("text/plain");
	http_write_reply_head(out, &reply, SLICE(""), decide_connection(v), 0);
	if (!x->is_head)
		buf_add_slice(out, reply.body);
	x->status = reply.status;
	x->down.bytes = reply.body.len;
	wire_send(v->client.app, &v->wire, buf_slice(out), x->closes);
	end_exchange(v, reason);
}

static void fail_exchange(struct visitor *v, enum lb_reason reason)
{
	int status = report_reasons[reason].status;
	char text[80];

	if (v->exchange->status) {
		break_visitor(v, reason);
		return;
	}
	v->exchange->closes |= reason == LB_BAD_REQUEST || reason == LB_UNSUPPORTED;
	snprintf(text, sizeof(text), "%d %s (%s)\n", status, http_reason(status),
		 report_reasons[reason].text);
	answer_visitor(v, (struct http_reply){ .status = status, .body = slice_of(text),
		.headers = slice_of(status == 429 ? "Retry-After: 1\r\n" : "") }, reason);
}

/* ---- to the backend ---- */

static void on_upstream_event(struct loop_watch *w, uint32_t events)
{
	struct visitor *v = w->context;

	if (wire_event(v->client.app, &v->exchange->upstream->wire, events))
		v->since_ms = visitor_now(v);
	advance_visitor(v);
}

static void send_to_backend(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;
	const struct lb_route *route = x->pool->route;
	struct slice request = slice_skip(buf_slice(&x->request), x->logged);

	x->upstream->wire.watch.call = on_upstream_event;
	x->upstream->wire.watch.context = v;
	x->was_down = x->backend->down;
	v->since_ms = visitor_now(v);
	if (route->set.send_proxy.value) {
		struct buf *out = empty_out(v);

		lb_add_origin(route, &v->from, v->wire.watch.fd, out);
		buf_add_slice(out, request);
		request = buf_slice(out);
		x->is_reusable = 0;	/* the connection speaks for this client */
	}
	wire_send(v->client.app, &x->upstream->wire, request, 0);
}

/* Tries the next backend. Returns 0 if the request waits in the queue. */
static int choose_backend(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;
	struct lb_pool *p = x->pool;
	int may_pick = !p->waiting || p->waiting == x || x->tries, err;

	x->choice.now_ms = visitor_now(v);
	if (!x->tries)
		x->choice.since = p->failures;
	x->backend = may_pick ? pool_pick(p, &x->choice) : NULL;
	set_queued(x, !may_pick || x->choice.is_full);
	if (x->is_queued)
		return 0;
	if (!x->backend) {
		fail_exchange(v, x->failure);
		return 1;
	}
	err = upstream_take(v->client.app, x->backend, x->tries || p->route->set.send_proxy.value ?
			    0 : x->is_repeatable && x->up.is_done ? LB_UNUSED_MS : FRESH_MS,
			    &x->upstream);
	x->tries++;
	if (err == 0) {
		send_to_backend(v);
	} else if (err == ERR_LIMIT) {
		fail_exchange(v, LB_NO_ROOM);
	} else {
		pool_failed(p, x->backend, x->choice.now_ms);
		pool_close(x->backend);
		x->backend = NULL;
		x->failure = LB_UNREACHABLE;
	}
	return 1;
}

/* Ends a try. The next step chooses another backend, if the request can do no harm there. */
static void fail_try(struct visitor *v, enum lb_reason reason)
{
	struct lb_exchange *x = v->exchange;
	struct lb_upstream *u = x->upstream;
	struct lb_backend *b = x->backend;
	uint64_t now_ms = visitor_now(v);
	/* A server may close an unused connection at any time (RFC 9112 9.3.1). */
	int is_stale = u->used_ms && reason == LB_BACKEND_GONE && !x->status;
	/* If the backend answers others, then only this request is slow. */
	int hangs = reason == LB_SLOW_BACKEND && !x->status && !x->sends &&
		    (b->down || b->answered_ms < (v->since_ms + now_ms) / 2);
	int is_over = u->wire.has_sent && (!x->is_repeatable ||
		(reason != LB_BACKEND_GONE && !hangs) || (!is_stale && ++x->sends == SENDS_MAX));

	x->failure = u->wire.has_sent ? reason : LB_UNREACHABLE;
	if (hangs || (!u->wire.has_sent && !is_stale))
		pool_failed(x->pool, b, now_ms);
	else if (!is_stale)
		pool_answered(x->pool, b, 0, now_ms);
	if (is_over || x->status) {
		fail_exchange(v, reason);
		return;
	}
	pool_close(b);
	upstream_release(u, 0);
	x->backend = NULL;
	x->upstream = NULL;
}

/* Moves a piece of the request's body. Like all steps, returns 0 if it must wait. */
static int pass_request_body(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;
	struct lb_app *app = v->client.app;
	struct wire *to = &x->upstream->wire;
	struct slice in, send;
	int got;

	if (x->up.is_done || to->out_len || to->broken)
		return 0;
	got = wire_read(app, &v->wire, &in);
	if (got == ERR_UNAVAILABLE && x->status == 101) {
		x->up.is_done = wire_shut(to);
	} else if (got < 0) {
		break_visitor(v, LB_CLIENT_GONE);
	} else if (got > 0 && rewrite_body(&x->up, &in, empty_out(v), &send) < 0) {
		fail_exchange(v, LB_BAD_REQUEST);
	} else if (got > 0) {
		wire_send(app, to, send, 0);
		wire_keep(app, &v->wire, in, 0);
		x->is_repeatable = 0;
		v->since_ms += send.len * BYTE_MS;
		if (v->since_ms > visitor_now(v) || x->up.is_done || x->status == 101)
			v->since_ms = visitor_now(v);
	}
	return got != 0;
}

/* ---- to the client ---- */

/* Appends the head for the client, and prepares the body. */
static void begin_response(struct visitor *v, const struct http_head *head, struct buf *out)
{
	struct lb_exchange *x = v->exchange;
	enum http_body_kind kind = head->status == 101 ? HTTP_BODY_CLOSE :
		http_response_body(head, x->is_head ? SLICE("HEAD") : SLICE(""));
	struct lb_answer how = { .backend = x->backend->id, .is_secure = v->wire.tls != NULL };

	x->status = head->status;
	pool_answered(x->pool, x->backend, head->status, visitor_now(v));
	rewrite_body_init(&x->down, kind, head->content_length);
	if (head->status == 101)
		rewrite_body_init(&x->up, kind, 0);
	x->down.is_chunked &= x->minor;
	x->closes |= kind == HTTP_BODY_CLOSE || (kind == HTTP_BODY_CHUNKED && !x->minor);
	/* A server that answers early may not read the rest of the request. */
	x->is_reusable &= head->keep_alive && kind != HTTP_BODY_CLOSE && x->up.is_done;
	how.connection = decide_connection(v);
	how.is_chunked = x->down.is_chunked;
	if (x->choice.cookie != x->backend->id)
		how.cookie = x->pool->route->set.sticky;
	rewrite_response(head, &how, out);
}

/* Removes a head from *in. Returns 1 if the response's body follows. */
static int take_backend_head(struct visitor *v, struct slice *in, struct buf *out)
{
	struct lb_exchange *x = v->exchange;
	struct wire *from = &x->upstream->wire;
	struct http_head *head = &v->client.app->head;
	int n = rewrite_parse_response(*in, &v->client.app->cipher, head);

	if (n == ERR_MORE) {
		wire_keep(v->client.app, from, *in, 1);
		return 0;
	}
	if (n < 0 || (head->status == 101 && (!x->is_upgrade || !head->upgrade.len))) {
		fail_try(v, LB_BAD_RESPONSE);
		return 0;
	}
	*in = slice_skip(*in, (size_t)n);
	if (head->status >= 200 || head->status == 101) {
		begin_response(v, head, out);
		return 1;
	}
	if (x->minor)		/* RFC 9110 15.2 */
		rewrite_response(head, &(struct lb_answer){ 0 }, out);
	wire_send(v->client.app, &v->wire, buf_slice(out), 0);
	wire_keep(v->client.app, from, *in, 0);
	return 0;
}

static int pass_response(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;
	struct lb_app *app = v->client.app;
	struct slice in, send;
	struct buf *out;
	int got = x->down.is_done || v->wire.out_len ? 0 : wire_read(app, &x->upstream->wire, &in);

	if (got == ERR_UNAVAILABLE && x->down.reader.kind == HTTP_BODY_CLOSE) {
		x->down.is_done = 1;
		wire_send(app, &v->wire, SLICE(""), 1);
	} else if (got < 0) {
		fail_try(v, LB_BACKEND_GONE);
	}
	if (got <= 0)
		return got < 0;
	out = empty_out(v);
	if (!x->status && !take_backend_head(v, &in, out))
		return 1;
	if (rewrite_body(&x->down, &in, out, &send) < 0) {
		break_visitor(v, LB_BAD_RESPONSE);
		return 1;
	}
	wire_send(app, &v->wire, send, x->down.is_done && x->closes);
	wire_keep(app, &x->upstream->wire, in, 0);
	v->since_ms = visitor_now(v);
	return 1;
}

static int step_exchange(struct visitor *v)
{
	struct lb_exchange *x = v->exchange;
	int moved;

	if (!x->upstream)
		return choose_backend(v);
	if (x->down.is_done && (x->status != 101 || x->up.is_done || x->upstream->wire.broken)) {
		end_exchange(v, LB_FINE);
		return 1;
	}
	if (x->down.is_done)
		wire_shut(&v->wire);	/* a tunnel's other direction goes on */
	moved = pass_request_body(v);
	return (v->exchange && pass_response(v)) || moved;
}

/* ---- new requests ---- */

/* Fills in the response if the request is for lb itself. text: for its body or headers. */
static void find_own_answer(struct visitor *v, const struct lb_asked *a, struct buf *text,
			    struct http_reply *reply)
{
	const struct lb_question *q = &a->question;
	const struct lb_route *route =
		v->exchange->pool ? v->exchange->pool->route : &route_default;
	struct lb_app *app = v->client.app;
	uint16_t port = route_port(route, LB_HTTPS);

	if (q->at.kind >= LB_METRICS) {
		struct lb_totals others = app->totals;

		others.connections--;
		if (slice_is(q->path, "/metrics"))
			report_metrics(&app->lb.router, &others, text);
		else if (slice_is(q->path, "/stats"))
			report_stats(&app->lb.router, &others, text);
		else if (slice_is(q->path, "/sockets") && q->at.kind == LB_CONTROL)
			lb_hand_over(app, v->wire.watch.fd);
		if (slice_is(q->path, "/metrics"))
			certificates_metrics(&app->certificates, text);
		*reply = (struct http_reply){ .status = text->len ? 200 : 404,
					      .body = buf_slice(text) };
	} else if (app->thumbprint.len && slice_has_prefix(q->path, CHALLENGES) &&
		   http_is_token(slice_after(q->path, CHALLENGES)) &&
		   router_has_acme(&app->lb.router, q->host)) {
		/* Only the owner of the account's key can use this answer (RFC 8555 8.3). So every
		 * node gives it, without knowing the order. */
		buf_printf(text, "%.*s.%s", SLICE_ARGS(slice_after(q->path, CHALLENGES)),
			   buf_str(&app->thumbprint));
		*reply = (struct http_reply){ .status = 200, .body = buf_slice(text) };
	} else if (port && q->at.kind == LB_HTTP && route->set.redirect != OPTION_NO) {
		buf_printf(text,
			   port == 443 ? "Location: https://%.*s" : "Location: https://%.*s:%u",
			   SLICE_ARGS(q->host), port);
		buf_add_slice(text, slice_is(a->target, "*") ? SLICE("/") : a->target);
		buf_add_str(text, "\r\n");
		*reply = (struct http_reply){ .status = 308, .headers = buf_slice(text) };
	}
}

/* Writes the request for the backends, with the part of the body that is in *rest. */
static enum lb_reason prepare_request(struct visitor *v, const struct lb_asked *a,
				      struct slice *rest)
{
	const struct http_head *head = a->question.head;
	struct lb_exchange *x = v->exchange;
	const struct lb_route *route = x->pool->route;
	struct lb_app *app = v->client.app;
	struct slice all;

	if (lb_is_too_fast(app, x->pool, v->client.source))
		return LB_CLIENT_RATE;
	x->choice = lb_new_request(app, x->pool, v->client.source);
	if (route->set.sticky)
		x->choice.cookie = rewrite_read_cookie(head, route->set.sticky);
	for (int i = 0; i < 16; i++)
		x->id[i] = "0123456789abcdef"[x->choice.random >> 4 * i & 15];
	x->is_upgrade = (uint8_t)rewrite_is_upgrade(head);
	x->is_repeatable = (uint8_t)rewrite_is_idempotent(head->method);
	/* Some servers take an unexpected body for the next request. The methods that usually
	 * have a body begin with P. */
	x->is_reusable = a->authority.len && (x->up.is_done || head->method.data[0] == 'P');
	v->idle_ms = (uint32_t)route->set.idle_timeout.value;
	rewrite_request(a, route, &v->from, x->id, &x->request);
	if (rewrite_body(&x->up, rest, &x->request, &all) < 0)
		return LB_BAD_REQUEST;
	x->held = sizeof(*x) + all.len;
	app->held += x->held;
	return LB_FINE;
}

static void route_visitor(struct visitor *v, const struct http_head *head, struct slice *rest)
{
	struct lb_exchange *x = begin_exchange(v);
	struct http_reply reply = { 0 };
	struct lb_asked asked;
	struct buf text;
	int err = rewrite_read_target(head, &asked);
	enum lb_reason reason = !err ? LB_NO_ROUTE : err == ERR_INVALID ? LB_BAD_REQUEST :
		LB_UNSUPPORTED;

	x->minor = (uint8_t)head->minor;
	x->is_last = !head->keep_alive;
	x->is_head = (uint8_t)slice_is(head->method, "HEAD");
	rewrite_body_init(&x->up, http_request_body(head), head->content_length);
	asked.question.at = v->client.port->at;
	x->pool = err ? NULL : router_find(&v->client.app->lb.router, &asked.question);
	if (x->pool)
		x->pool->holds++;
	if ((x->pool ? x->pool : v->client.port->pool)->route->set.access_log.value)
		report_request(head, &x->request);
	x->logged = x->request.len;
	buf_init(&text, LB_TEXT_MAX);
	if (!err)
		find_own_answer(v, &asked, &text, &reply);
	if (reply.status) {
		answer_visitor(v, reply, LB_FINE);
		buf_done(&text);
		return;
	}
	if (x->pool)
		reason = prepare_request(v, &asked, rest);
	if (reason)
		fail_exchange(v, reason);
}

static int read_visitor_head(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	struct slice in;
	int n = v->wire.out_len ? 0 : wire_read(app, &v->wire, &in);

	app->totals.errors[LB_BAD_TLS] += n == ERR_CORRUPT;
	if (n < 0)
		enter_phase(v, CLOSING);
	if (n <= 0)
		return n < 0;
	if (v->phase == RESTING)
		enter_phase(v, HEAD);
	n = http_parse_request(in, v->wire.seen, &app->head);
	if (n > 0) {
		in = slice_skip(in, (size_t)n);
		route_visitor(v, &app->head, &in);
	} else if (n != ERR_MORE) {
		begin_exchange(v);
		fail_exchange(v, n == ERR_LIMIT ? LB_LARGE_HEAD :
			      n == ERR_UNSUPPORTED ? LB_UNSUPPORTED : LB_BAD_REQUEST);
	}
	wire_keep(app, &v->wire, in, n == ERR_MORE);
	return 1;
}

/* ---- the connection ---- */

/* Closing with unread bytes would reset the connection, and the client could lose the response. */
static int linger_on_visitor(struct visitor *v)
{
	struct slice in;
	int got = wire_shut(&v->wire) ? wire_read(v->client.app, &v->wire, &in) : 0;

	if (got < 0)
		enter_phase(v, CLOSING);
	wire_keep(v->client.app, &v->wire, SLICE(""), 0);
	return got != 0;
}

/* Returns how long the present wait may last, and whose fault it is afterwards. */
static int64_t limit_of_visitor(const struct visitor *v, enum lb_reason *reason)
{
	const struct lb_exchange *x = v->exchange;
	const struct lb_settings *s = &(x ? x->pool : v->client.port->pool)->route->set;
	const struct wire *to = x && x->upstream ? &x->upstream->wire : NULL;

	*reason = LB_SLOW_CLIENT;
	if (v->phase == HEAD)
		return s->header_timeout.value;
	if (v->wire.out_len)
		return v->idle_ms;
	if (to && to->has_sent && !to->out_len && !x->up.is_done && !x->status)
		return v->idle_ms;
	*reason = !x ? LB_FINE : to ? LB_SLOW_BACKEND : LB_BUSY;
	if (!x)
		return v->phase == RESTING ? v->idle_ms : LINGER_MS;
	if (to && !to->has_sent)
		return x->choice.others && !s->connect_timeout.given ? LB_PASS_MS :
			s->connect_timeout.value;
	if (x->status == 101 && !s->idle_timeout.given && !x->up.is_done && !x->down.is_done)
		return INT32_MAX;	/* the kernel's keepalive finds a dead client */
	return x->status ? v->idle_ms : s->response_timeout.value;
}

static void on_visitor_timer(struct loop_timer *t)
{
	struct visitor *v = t->context;
	struct lb_exchange *x = v->exchange;
	enum lb_reason reason;
	int is_late = visitor_now(v) - v->since_ms >= (uint64_t)limit_of_visitor(v, &reason);

	/* A client that has closed its side may still read, but others wait for its place. */
	if (x && v->wire.hangup && x->pool->waiting && !x->status &&
	    x->begin_ms + LOOK_MS <= visitor_now(v)) {
		break_visitor(v, LB_CLIENT_GONE);
	} else if (reason == LB_SLOW_BACKEND) {
		if (is_late || (x->backend->down && !x->was_down && !x->status &&
				x->is_repeatable && x->choice.others && !x->sends))
			fail_try(v, reason);
	} else if (is_late && !v->wire.out_len && reason && (x || v->wire.in_len)) {
		if (!x)
			begin_exchange(v);
		fail_exchange(v, reason);
	} else if (is_late && v->wire.out_len) {
		break_visitor(v, reason);
	} else if (is_late) {
		v->client.app->totals.errors[reason]++;
		wire_send(v->client.app, &v->wire, SLICE(""), 1);
		enter_phase(v, CLOSING);
	}
	advance_visitor(v);
}

/* Asks for the events and the time at which the connection can go on. 0, or an error. */
static int wait_for_visitor(struct visitor *v, int has_work)
{
	struct lb_exchange *x = v->exchange;
	struct lb_app *app = v->client.app;
	enum lb_reason reason;
	uint64_t now_ms = visitor_now(v);
	int is_limited = x && (x->is_queued || x->pool->route->set.backend_limit.given);
	uint64_t at_ms = v->since_ms + (uint64_t)limit_of_visitor(v, &reason);

	if (x && !x->status && (is_limited || x->pool->route->set.check) &&
	    at_ms > now_ms + LOOK_MS)
		at_ms = now_ms + LOOK_MS;
	lb_wake_by(app, &v->timer, has_work ? now_ms : at_ms);
	if (x && x->upstream && wire_watch(app, &x->upstream->wire) < 0)
		return ERR_LIMIT;
	return x && !is_limited && x->is_last && x->up.is_done && !v->wire.out_len
		       ? 0
		       : wire_watch(app, &v->wire);
}

static int step_visitor(struct visitor *v)
{
	if (v->wire.broken && v->phase != BROKEN)
		break_visitor(v, v->exchange ? LB_CLIENT_GONE : LB_FINE);
	switch ((enum phase)v->phase) {
	case RESTING:
	case HEAD: return read_visitor_head(v);
	case EXCHANGE: return step_exchange(v);
	case LINGERING: return linger_on_visitor(v);
	case CLOSING:
	case BROKEN: break;
	}
	return 0;
}

static void advance_visitor(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	int steps = 0;

	while (steps < STEPS_MAX && step_visitor(v))
		steps++;
	app->resting -= v->is_resting;
	if (v->phase != BROKEN && (v->phase != CLOSING || v->wire.out_len)) {
		if (wait_for_visitor(v, steps == STEPS_MAX) == 0) {
			v->is_resting = v->phase == RESTING && !v->wire.out_len;
			app->resting += v->is_resting;
			return;
		}
		break_visitor(v, LB_NO_ROOM);
	}
	loop_timer_clear(&app->loop, &v->timer);
	wire_close(app, &v->wire);
	lb_leave(&v->client);
	mem_free(v);
}

static void on_visitor_event(struct loop_watch *w, uint32_t events)
{
	struct visitor *v = w->context;

	if (wire_event(v->client.app, &v->wire, events) && v->phase != HEAD)
		v->since_ms = visitor_now(v);
	v->wire.broken |= (events & EPOLLERR) != 0;
	advance_visitor(v);
}

static void cut_visitor(struct lb_client *c)
{
	break_visitor((struct visitor *)c, LB_NO_ROOM);
	advance_visitor((struct visitor *)c);
}

void lb_serve_http(const struct lb_client *client, int fd, const struct origin *from)
{
	struct visitor *v = mem_new(sizeof(*v));

	lb_enter(&v->client, client, cut_visitor, &v->since_ms);
	v->wire.watch = (struct loop_watch){ .call = on_visitor_event, .context = v, .fd = fd };
	v->wire.readable = 1;
	if (client->port->at.kind == LB_HTTPS)
		wire_accept_tls(&v->client, &v->wire, 0);
	v->timer = (struct loop_timer){ .call = on_visitor_timer, .context = v };
	v->from = *from;
	v->idle_ms = (uint32_t)route_default.set.idle_timeout.value;
	enter_phase(v, HEAD);
	advance_visitor(v);
}
