/* Connections to backends: the streams of exchanges on them, idle connections for later requests,
 * and those of health checks. */
#include "applets/lb/edge/http_wire.h"
#include "applets/lb/edge/relay.h"
#include "base/mem.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	ALL, UNUSED,		/* the lists of lb_upstream.in */
	CHECKS_MAX = 64,	/* at once: half of LB_SPARE_FDS */
	LOGIN_MS = 60000,	/* an unused connection stays so long if it has a client's login */
};

struct lb_upstream {
	struct http_stream stream;	/* of the present request by HTTP/1 */
	struct http1_reader reader;
	struct http2 *http2;		/* or NULL */
	struct lb_job job;		/* moves its frames */
	struct lb_trust *trust;
	uint32_t tls;			/* lb_route.backend_tls */
	struct wire wire;
	struct lb_app *app;
	struct lb_backend *backend;
	struct lb_client *client;	/* of that request */
	struct upstream_place {
		struct lb_upstream *next, **link;
	} in[2];			/* app->upstreams; while it is unused, backend->idle or
					 * client->logins. With HTTP/2 always backend->shared */
	uint64_t used_ms;		/* end of its last request; 0: a new connection */
	uint8_t is_private;		/* it has a client's login */
	uint8_t is_reusable;
	uint8_t has_keepalive;		/* for a response that may be silent without a limit */
	uint8_t is_connected;		/* by TCP; TLS may still follow */
	uint8_t is_head, is_chunked;	/* the request */
	uint8_t is_asked;		/* the request is written completely */
	uint8_t has_head;		/* the final response has begun */
	uint8_t is_ended;		/* a tunnel's client has closed its side */
};

struct lb_check {
	struct lb_app *app;
	struct lb_backend *backend;
	struct lb_upstream *upstream;	/* of a check by TCP; else it has a stream */
	struct http_stream *stream;
	struct lb_job job;
	struct loop_timer limit;
};

static void link_upstream(struct lb_upstream *u, int list, struct lb_upstream **first)
{
	u->in[list] = (struct upstream_place){ *first, first };
	if (*first)
		(*first)->in[list].link = &u->in[list].next;
	*first = u;
}

static void unlink_upstream(struct lb_upstream *u, int list)
{
	struct upstream_place *at = &u->in[list];

	if (!at->link)
		return;
	*at->link = at->next;
	if (at->next)
		at->next->in[list].link = at->link;
	at->link = NULL;
	u->app->unused -= list == UNUSED;
}

static void close_upstream(struct lb_upstream *u)
{
	if (u->http2)
		http2_free(u->http2, ERR_UNAVAILABLE);
	unlink_upstream(u, ALL);
	unlink_upstream(u, UNUSED);
	http1_done(&u->reader);
	lb_cancel(&u->job);
	wire_close(u->app, &u->wire);
	trust_release(u->trust);
	pool_let_go(u->backend);
	mem_free(u);
}

/* Bytes or the end on an unused connection: the next client must not get them. */
static void on_unused_event(struct loop_watch *w, uint32_t events)
{
	if (events & ~(uint32_t)EPOLLOUT)
		close_upstream(w->context);
}

/* Opens a connection. The caller sets its watch's call and context. 0, or an error of
 * sock_connect_tcp. */
static int open_upstream(struct lb_app *app, struct lb_backend *b, struct lb_upstream **upstream)
{
	int fd = sock_connect_tcp(b->address, b->port, NULL);
	struct lb_upstream *u;

	if (fd < 0)
		return fd;
	u = *upstream = mem_new(sizeof(*u));
	u->wire.watch.fd = fd;
	u->app = app;
	u->backend = b;
	b->holds++;
	link_upstream(u, ALL, &app->upstreams);
	return 0;
}

/* Returns 1 if the event shows that the backend has accepted the connection. */
static int is_accepted_event(uint32_t events)
{
	return !(events & (EPOLLERR | EPOLLHUP));
}

/* Logs, at intervals for each pool, why TLS to a backend fails. Returns the streams' error. */
static int tell_tls_fault(struct lb_upstream *u, const char *why)
{
	const struct lb_member *member = u->backend->member;
	uint64_t now_ms = loop_now_ms(&u->app->loop);
	char address[REPORT_ADDRESS_MAX];

	if (member && member->pool->quiet_until_ms <= now_ms) {
		member->pool->quiet_until_ms = now_ms + LB_TELL_MS;
		log_printf(LOG_WARNING, "lb: route %s: TLS to %s: %s; check the route's "
			   "backend-protocol, backend-ca and backend-name", member->route->set.name,
			   report_address(u->backend->address, u->backend->port, address), why);
	}
	return ERR_DENIED;
}

/* ---- connections with HTTP/2 ---- */

static void wake_shared_upstream(void *context)
{
	struct lb_upstream *u = context;

	lb_defer(u->app, &u->job);
}

static void on_shared_event(struct loop_watch *w, uint32_t events)
{
	struct lb_upstream *u = w->context;

	(void)wire_event(u->app, &u->wire, events);
	if (!u->is_connected && is_accepted_event(events)) {
		u->is_connected = 1;
		http2_note_connected(u->http2);
	}
	wake_shared_upstream(u);
}

/* Returns 1 if it should be called again, 0, or the error for the streams. Unlike a client's
 * connection, it reads while sent bytes wait: else two proxies could wait for each other. */
static int move_shared_frames(struct lb_upstream *u)
{
	struct wire *w = &u->wire;
	int got = http_wire_feed(u->app, w, u->http2), has_data;

	if (got == ERR_CORRUPT)
		return tell_tls_fault(u, channel_fault(w->tls));
	if (got < 0)
		return got == ERR_INVALID || got == ERR_LIMIT ? ERR_INVALID : ERR_UNAVAILABLE;
	/* An attempt that all its requests have given up must not take further ones. */
	if (!u->is_connected || (w->tls && channel_phase(w->tls) < CHANNEL_OPEN))
		return http2_owned(u->http2) ? got : ERR_UNAVAILABLE;
	if (w->tls && channel_phase(w->tls) == CHANNEL_OPEN &&
	    channel_protocol(w->tls) != SITE_HTTP2)
		return tell_tls_fault(u, "it does not offer HTTP/2");
	if (!http2_owned(u->http2) && (!u->is_reusable || u->backend->gone))
		http2_finish(u->http2);
	got |= http_wire_flush(u->app, w, u->http2, &has_data);
	if (w->broken && !w->readable)
		return ERR_UNAVAILABLE;
	if (http2_is_over(u->http2))
		return u->is_reusable && http2_owned(u->http2) ? ERR_INVALID : ERR_UNAVAILABLE;
	return wire_watch(u->app, w) < 0 ? ERR_UNAVAILABLE : got;
}

static void advance_shared_upstream(void *context)
{
	struct lb_upstream *u = context;
	int got = move_shared_frames(u);

	u->used_ms = loop_now_ms(&u->app->loop);
	if (got > 0)
		wake_shared_upstream(u);
	if (got >= 0)
		return;
	http2_free(u->http2, got);
	u->http2 = NULL;
	close_upstream(u);
}

static void begin_sharing(struct lb_upstream *u)
{
	u->http2 = http2_new(&(struct http2_config){ .shared = &u->app->http2,
		.wake = wake_shared_upstream, .context = u, .streams_max = HTTP2_STREAMS_MAX,
		.is_secure = u->tls != 0 });
	u->job = (struct lb_job){ .run = advance_shared_upstream, .context = u };
	u->wire.watch.call = on_shared_event;
	sock_keepalive(u->wire.watch.fd);
	if (loop_watch(&u->app->loop, &u->wire.watch, u->wire.watch.fd, RELAY_EVENTS) < 0)
		u->wire.broken = u->wire.readable = 1;	/* the connect-timeout ends it */
}

/* ---- the stream of a request by HTTP/1 ---- */

static void on_upstream_event(struct loop_watch *w, uint32_t events)
{
	struct lb_upstream *u = w->context;

	u->stream.has_moved |= wire_event(u->app, &u->wire, events);
	u->is_connected |= (uint8_t)is_accepted_event(events);
	if (u->is_ended)
		wire_shut(&u->wire);
	u->stream.wake(u->stream.owner);
}

static int read_from_upstream(struct http_stream *stream, struct http_piece *piece)
{
	struct lb_upstream *u = (struct lb_upstream *)stream;
	struct http_message *head = &u->app->http1.head;
	struct slice in;
	int n;

	if (u->has_head)
		return http_wire_read_more(u->app, &u->wire, &u->reader, piece);
	*piece = (struct http_piece){ 0 };
	n = wire_read(u->app, &u->wire, &in);
	if (n == ERR_CORRUPT)
		return tell_tls_fault(u, channel_fault(u->wire.tls));
	if (n <= 0)
		return n < 0 ? ERR_UNAVAILABLE : 0;
	n = http1_read_response(&u->reader, in, u->is_head, &u->app->http1);
	if (n == ERR_MORE)
		wire_keep(u->app, &u->wire, in, 1);
	if (n < 0)
		return n == ERR_MORE ? 1 : ERR_INVALID;
	piece->head = head;
	in = slice_skip(in, (size_t)n);
	if (head->status < 200 && head->status != 101) {
		wire_keep(u->app, &u->wire, in, 0);
		return 1;
	}
	u->has_head = 1;
	if (head->has_body && !head->has_length && !u->has_keepalive) {
		sock_keepalive(u->wire.watch.fd);
		u->has_keepalive = 1;
	}
	/* A server that answers early may not read the rest of the request. */
	u->is_reusable &= u->reader.keeps_alive && u->is_asked;
	return http_wire_read_body(u->app, &u->wire, &u->reader, in, piece);
}

static void write_to_upstream(struct http_stream *stream, const struct http_piece *piece)
{
	struct lb_upstream *u = (struct lb_upstream *)stream;
	const struct http_message *head = piece->head;
	struct buf *out = &u->app->out;

	buf_reset(out);
	if (head) {
		struct slice method = message_part(head, HTTP_METHOD);

		u->is_head = (uint8_t)slice_is(method, "HEAD");
		u->is_chunked = (uint8_t)http1_write_request(head, out);
		/* Some servers take an unexpected body for the next request. The methods that
		 * usually have a body begin with P. */
		u->is_reusable &= message_part(head, HTTP_AUTHORITY).len &&
				  (!head->has_body || slice_has_prefix(method, "P"));
	}
	wire_send(u->app, &u->wire, http1_write_body(piece, u->is_chunked && !u->is_asked, out), 0);
	u->is_ended = u->is_asked && piece->is_last;
	u->is_asked |= (uint8_t)piece->is_last;
	if (u->is_ended)
		wire_shut(&u->wire);
	if (wire_watch(u->app, &u->wire) < 0)
		u->wire.broken = u->wire.readable = 1;
}

static unsigned state_of_upstream(struct http_stream *stream)
{
	const struct lb_upstream *u = (struct lb_upstream *)stream;

	return (u->wire.out_len ? STREAM_BLOCKED : 0u) | (u->wire.broken ? STREAM_BROKEN : 0u) |
	       (u->wire.has_sent ? STREAM_CONNECTED | STREAM_SENT : 0u) |
	       (u->is_connected ? STREAM_CONNECTED : 0u) | (u->used_ms ? STREAM_REUSED : 0u);
}

/* Keeps the connection for the next request if that is safe, or closes it. */
static void release_upstream(struct http_stream *stream, enum stream_end how)
{
	struct lb_upstream *u = (struct lb_upstream *)stream;
	struct lb_app *app = u->app;
	struct wire *w = &u->wire;

	if (how == STREAM_ABORT || !u->is_reusable || w->in_len || w->out_len || w->readable ||
	    !w->watch.events || u->backend->gone ||
	    app->unused + app->totals.connections > app->connections_max ||
	    app->unused + app->relay_count > app->connections_max) {
		close_upstream(u);
		return;
	}
	w->watch.call = on_unused_event;
	u->used_ms = loop_now_ms(&app->loop);
	u->is_private |= how == STREAM_PRIVATE;
	link_upstream(u, UNUSED, u->is_private ? &u->client->logins : &u->backend->idle);
	app->unused++;
}

/* ---- new streams ---- */

static struct http_stream *begin_plain_stream(struct lb_upstream *u, struct lb_client *c,
					      int is_reusable)
{
	static const struct http_stream_kind kind = { read_from_upstream, write_to_upstream,
		state_of_upstream, release_upstream, NULL };

	unlink_upstream(u, UNUSED);
	u->stream = (struct http_stream){ .kind = &kind };
	u->client = c;
	u->wire.watch.call = on_upstream_event;
	u->wire.has_sent = u->is_asked = u->has_head = 0;
	u->is_reusable = (uint8_t)is_reusable;
	return &u->stream;
}

/* How to reach a backend. */
struct upstream_wish {
	struct lb_backend *backend;
	const struct lb_route *route;	/* its own: services in one pool may differ */
	struct lb_client *client;	/* NULL: the connection serves only this stream */
	int is_http2;
};

static struct upstream_wish wish_for_backend(struct lb_backend *b, const struct lb_route *otherwise)
{
	const struct lb_route *route = b->member ? b->member->route : otherwise;

	return (struct upstream_wish){ b, route, NULL,
		route->set.backend_protocol.value >= LB_H2C };
}

/* Opens a connection with one stream, and first sends app->out, which may have a PROXY header. */
static int open_upstream_stream(struct lb_app *app, const struct upstream_wish *wish,
				struct http_stream **stream)
{
	struct lb_upstream *u;
	int err = open_upstream(app, wish->backend, &u);

	if (err < 0)
		return err;
	u->wire.watch.context = u;
	u->tls = wish->route->backend_tls;
	wire_send(app, &u->wire, buf_slice(&app->out), 0);
	if (u->tls && trust_connect(app, &u->wire, wish->route, u->backend, wish->is_http2,
				    &u->trust) < 0) {
		close_upstream(u);
		return ERR_INVALID;
	}
	if (!wish->is_http2) {
		*stream = begin_plain_stream(u, wish->client, wish->client != NULL);
		return 0;
	}
	begin_sharing(u);
	u->is_reusable = wish->client != NULL;
	link_upstream(u, UNUSED, &u->backend->shared);
	app->unused++;
	*stream = http2_request(u->http2);
	return 0;
}

/* Returns a stream on an open connection, or NULL. The client's own connection comes first. */
static struct http_stream *find_upstream_stream(const struct upstream_wish *wish, uint64_t age_ms)
{
	struct lb_client *c = wish->client;
	struct lb_upstream *u = wish->is_http2 ? wish->backend->shared : c->logins;
	uint32_t tls = wish->route->backend_tls;

	for (; u; u = u->in[UNUSED].next) {
		struct http_stream *s;

		if (u->backend != wish->backend || u->tls != tls || !u->is_reusable)
			continue;
		s = u->http2 ? http2_request(u->http2) :
			age_ms ? begin_plain_stream(u, c, 1) : NULL;
		if (s)
			return s;
	}
	u = wish->is_http2 ? NULL : wish->backend->idle;
	return u && u->tls == tls && loop_now_ms(&c->app->loop) - u->used_ms < age_ms ?
		begin_plain_stream(u, c, 1) : NULL;
}

int upstream_connect(struct lb_exchange *x, uint64_t age_ms, struct http_stream **stream)
{
	struct lb_relay *r = x->caller.context;
	struct lb_app *app = r->client->app;
	struct upstream_wish wish = wish_for_backend(x->backend, x->pool->route);

	wish.is_http2 &= !message_part(&x->request, HTTP_UPGRADE).len;	/* only HTTP/1 has them */
	if (!x->pool->route->set.send_proxy.value) {	/* or the connection speaks for a client */
		wish.client = r->client;
		*stream = exchange_needs_new_connection(x) ? NULL :
			find_upstream_stream(&wish, age_ms);
		if (*stream)
			return 0;
	}
	buf_reset(&app->out);
	lb_add_origin(x->pool->route, r->from, r->fd, &app->out);
	return open_upstream_stream(app, &wish, stream);
}

uint64_t upstream_find_login(const struct lb_exchange *x)
{
	const struct lb_relay *r = x->caller.context;

	for (const struct lb_upstream *u = r->client->logins; u; u = u->in[UNUSED].next)
		if (u->backend->member && u->backend->member->pool == x->pool)
			return u->backend->id;
	return 0;
}

size_t upstream_weigh(struct http_stream *stream)
{
	return stream->kind->state(stream) & STREAM_SHARED ? http2_weigh_stream(stream) :
		wire_weigh(&((struct lb_upstream *)stream)->wire);
}

void upstream_forget(struct lb_client *c)
{
	while (c->logins)
		close_upstream(c->logins);
}

void lb_sweep_upstreams(struct lb_app *app)
{
	for (struct lb_upstream *u = app->upstreams, *next; u && app->unused; u = next) {
		next = u->in[ALL].next;
		if (!u->in[UNUSED].link || (u->http2 && http2_owned(u->http2)))
			continue;
		if (u->backend->gone || loop_now_ms(&app->loop) - u->used_ms >=
		    (u->is_private ? LOGIN_MS : LB_UNUSED_MS))
			close_upstream(u);
	}
}

void lb_wake_leaving_upstreams(struct lb_app *app)
{
	for (struct lb_upstream *u = app->upstreams; u; u = u->in[ALL].next)
		if (u->backend->gone && !u->http2 && !u->in[UNUSED].link && u->has_head)
			u->stream.wake(u->stream.owner);
}

/* ---- checks ---- */

/* why: NULL if the check has succeeded. */
static void note_check(struct lb_app *app, struct lb_backend *b, const char *why)
{
	char address[REPORT_ADDRESS_MAX];

	if (!b->member || !b->member->pool->route->set.check || !pool_checked(b, !why))
		return;
	log_printf(why ? LOG_WARNING : LOG_INFO, "lb: route %s: %s is %s%s",
		   b->member->route->set.name, report_address(b->address, b->port, address),
		   why ? "down: " : "up", why ? why : "");
	lb_wake_by(app, &app->tick, loop_now_ms(&app->loop) + LB_TICK_MS);
}

static void end_lb_check(struct lb_check *c, const char *why)
{
	struct lb_app *app = c->app;

	note_check(app, c->backend, why);
	loop_timer_clear(&app->loop, &c->limit);
	lb_cancel(&c->job);
	if (c->stream)
		c->stream->kind->end(c->stream, STREAM_ABORT);
	else
		close_upstream(c->upstream);
	pool_let_go(c->backend);
	mem_free(c);
	if (app->checks-- == CHECKS_MAX)
		lb_wake_by(app, &app->check, 0);
}

static void on_check_late(struct loop_timer *t)
{
	end_lb_check(t->context, "no answer in time");
}

static void on_check_event(struct loop_watch *watch, uint32_t events)
{
	struct lb_check *c = watch->context;
	struct wire *w = &c->upstream->wire;

	wire_event(c->app, w, events);
	end_lb_check(c, w->broken || (events & EPOLLERR) ? "no connection" : NULL);
}

static void wake_lb_check(void *context)
{
	struct lb_check *c = context;

	lb_defer(c->app, &c->job);
}

static void read_check_answer(void *context)
{
	struct lb_check *c = context;
	struct http_piece piece;
	struct errmsg why;
	int got = c->stream->kind->read(c->stream, &piece);

	if (got < 0) {
		end_lb_check(c, got == ERR_DENIED ? "TLS fails" :
			     c->stream->kind->state(c->stream) & STREAM_SENT ? "no HTTP response" :
			     "no connection");
	} else if (got && piece.head && piece.head->status >= 200) {
		errmsg_set(&why, 0, "status %d", piece.head->status);
		end_lb_check(c, piece.head->status < 400 ? NULL : why.text);
	} else if (got) {
		wake_lb_check(c);
	}
}

static void send_check_request(struct lb_check *c, const struct lb_settings *s, int is_http2)
{
	struct http_message *m = &c->app->http1.head;
	char address[REPORT_ADDRESS_MAX];

	message_reset(m);
	message_set_part(m, HTTP_METHOD, SLICE("GET"));
	message_set_part(m, HTTP_TARGET, slice_of(s->check));
	message_set_part(m, HTTP_AUTHORITY, slice_of(s->host.count && *s->host.items[0] != '*' ?
		s->host.items[0] : report_address(c->backend->address, c->backend->port, address)));
	message_add(m, SLICE("User-Agent"), SLICE("swarmbox-check"));
	if (!is_http2)
		message_add(m, SLICE("Connection"), SLICE("close"));
	c->stream->wake = wake_lb_check;
	c->stream->owner = c;
	c->stream->kind->write(c->stream, &(struct http_piece){ .head = m, .is_last = 1 });
	wake_lb_check(c);
}

static void start_lb_check(struct lb_app *app, const struct lb_settings *s, struct lb_backend *b)
{
	struct upstream_wish wish = wish_for_backend(b, &route_default);
	struct lb_check *c = mem_new(sizeof(*c));
	int err;

	*c = (struct lb_check){ .app = app, .backend = b,
		.job = { .run = read_check_answer, .context = c },
		.limit = { .call = on_check_late, .context = c } };
	b->check_ms = loop_now_ms(&app->loop) + (uint64_t)s->check_interval.value;
	buf_reset(&app->out);
	if (s->send_proxy.value)
		origin_build(&(struct origin){ 0 }, (int)s->send_proxy.value, &app->out);
	err = *s->check == '/' ? open_upstream_stream(app, &wish, &c->stream) :
		open_upstream(app, b, &c->upstream);
	if (err < 0) {
		if (err != ERR_LIMIT)
			note_check(app, b, "no connection");
		mem_free(c);
		return;
	}
	app->checks++;
	b->holds++;
	loop_timer_set(&app->loop, &c->limit, b->check_ms);
	if (c->stream) {
		send_check_request(c, s, wish.is_http2);
		return;
	}
	c->upstream->wire.watch.call = on_check_event;
	c->upstream->wire.watch.context = c;
	wire_send(app, &c->upstream->wire, buf_slice(&app->out), 0);
	/* After an error, the timer ends the check. */
	(void)loop_watch(&app->loop, &c->upstream->wire.watch, c->upstream->wire.watch.fd,
			 RELAY_EVENTS);
}

void lb_run_checks(struct loop_timer *t)
{
	struct lb_app *app = t->context;

	/* The longest overdue backend comes first, so that silent ones cannot take all places. */
	while (app->checks < CHECKS_MAX) {
		struct lb_backend *next = NULL;

		for (struct map_entry *e = map_first(&app->lb.router.pools); e; e = map_next(e)) {
			const struct lb_pool *p = e->value;

			for (uint32_t i = 0; p->route->set.check && i < p->backend_count; i++)
				if (!next || p->backends[i]->check_ms < next->check_ms)
					next = p->backends[i];
		}
		if (!next)
			return;
		if (next->check_ms > loop_now_ms(&app->loop)) {
			loop_timer_set(&app->loop, t, next->check_ms);
			return;
		}
		start_lb_check(app, &next->member->pool->route->set, next);
	}
}
