/* Connections to backends: the streams of exchanges on them, those that wait for the next request,
 * and those of health checks. */
#include "applets/lb/main_exchange.h"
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
	struct wire wire;
	struct lb_app *app;
	struct lb_backend *backend;
	struct lb_client *client;	/* of that request */
	struct upstream_place {
		struct lb_upstream *next, **link;
	} in[2];			/* app->upstreams; while it is unused, backend->idle or
					 * client->logins */
	uint64_t used_ms;		/* end of its last request; 0: a new connection */
	uint8_t is_private;		/* it has a client's login */
	uint8_t is_reusable;
	uint8_t is_head, is_chunked;	/* the request */
	uint8_t is_asked;		/* the request is written completely */
	uint8_t has_head;		/* the final response has begun */
	uint8_t is_ended;		/* a tunnel's client has closed its side */
};

struct lb_check {
	struct lb_upstream *upstream;
	struct loop_timer limit;
	int is_http;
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
	unlink_upstream(u, ALL);
	unlink_upstream(u, UNUSED);
	http1_done(&u->reader);
	wire_close(u->app, &u->wire);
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

/* ---- the stream of a request by HTTP/1 ---- */

static void on_upstream_event(struct loop_watch *w, uint32_t events)
{
	struct lb_upstream *u = w->context;

	u->stream.has_moved |= wire_event(u->app, &u->wire, events);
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
		return relay_read_more(u->app, &u->wire, &u->reader, piece);
	*piece = (struct http_piece){ 0 };
	n = wire_read(u->app, &u->wire, &in);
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
	/* A server that answers early may not read the rest of the request. */
	u->is_reusable &= u->reader.keeps_alive && u->is_asked;
	return relay_read_body(u->app, &u->wire, &u->reader, in, piece);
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
	       (u->used_ms ? STREAM_REUSED : 0u);
}

/* Keeps the connection for the next request if that is safe, or closes it. */
static void release_upstream(struct http_stream *stream, enum stream_end how)
{
	struct lb_upstream *u = (struct lb_upstream *)stream;
	struct lb_app *app = u->app;
	struct wire *w = &u->wire;

	if (how == STREAM_ABORT || !u->is_reusable || w->in_len || w->out_len || w->readable ||
	    !w->watch.events || u->backend->gone ||
	    app->unused + app->totals.connections > app->connections_max) {
		close_upstream(u);
		return;
	}
	w->watch.call = on_unused_event;
	u->used_ms = loop_now_ms(&app->loop);
	u->is_private |= how == STREAM_PRIVATE;
	link_upstream(u, UNUSED, u->is_private ? &u->client->logins : &u->backend->idle);
	app->unused++;
}

/* Returns the client's own connection to the backend, or else a shared one, or NULL. */
static struct lb_upstream *find_unused_upstream(const struct lb_client *c,
						const struct lb_backend *b, uint64_t age_ms)
{
	for (struct lb_upstream *u = c->logins; u && age_ms; u = u->in[UNUSED].next)
		if (u->backend == b)
			return u;
	return b->idle && loop_now_ms(&c->app->loop) - b->idle->used_ms < age_ms ? b->idle : NULL;
}

int upstream_connect(struct lb_exchange *x, uint64_t age_ms, struct http_stream **stream)
{
	static const struct http_stream_kind kind = { read_from_upstream, write_to_upstream,
		state_of_upstream, release_upstream, NULL };
	struct lb_relay *r = x->caller.context;
	struct lb_app *app = r->client->app;
	const struct lb_route *route = x->pool->route;
	int is_own = route->set.send_proxy.value != 0;	/* it speaks for this client */
	struct lb_upstream *u = is_own ? NULL : find_unused_upstream(r->client, x->backend, age_ms);
	int err = u ? 0 : open_upstream(app, x->backend, &u);

	if (err < 0)
		return err;
	unlink_upstream(u, UNUSED);
	if (is_own) {
		buf_reset(&app->out);
		lb_add_origin(route, r->from, r->fd, &app->out);
		wire_send(app, &u->wire, buf_slice(&app->out), 0);
	}
	u->stream = (struct http_stream){ .kind = &kind };
	u->client = r->client;
	u->wire.watch.call = on_upstream_event;
	u->wire.watch.context = u;
	u->wire.has_sent = u->is_asked = u->has_head = 0;
	u->is_reusable = !is_own;
	*stream = &u->stream;
	return 0;
}

uint64_t upstream_find_login(const struct lb_exchange *x)
{
	const struct lb_relay *r = x->caller.context;

	for (const struct lb_upstream *u = r->client->logins; u; u = u->in[UNUSED].next)
		if (u->backend->member && u->backend->member->pool == x->pool)
			return u->backend->id;
	return 0;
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
		if (u->in[UNUSED].link &&
		    (u->backend->gone || loop_now_ms(&app->loop) - u->used_ms >=
		     (u->is_private ? LOGIN_MS : LB_UNUSED_MS)))
			close_upstream(u);
	}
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
	struct lb_app *app = c->upstream->app;

	note_check(app, c->upstream->backend, why);
	loop_timer_clear(&app->loop, &c->limit);
	close_upstream(c->upstream);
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
	struct lb_app *app = c->upstream->app;
	struct wire *w = &c->upstream->wire;
	const struct http_message *head = &app->http1.head;
	struct errmsg why;
	struct slice in;
	int got;

	wire_event(app, w, events);
	if (!c->is_http) {
		end_lb_check(c, w->broken || (events & EPOLLERR) ? "no connection" : NULL);
		return;
	}
	got = wire_read(app, w, &in);
	if (got > 0)
		got = http1_read_response(&c->upstream->reader, in, 0, &app->http1);
	if (got == ERR_MORE) {
		wire_keep(app, w, in, 1);
	} else if (got < 0) {
		end_lb_check(c, w->has_sent ? "no HTTP response" : "no connection");
	} else if (got > 0) {
		errmsg_set(&why, 0, "status %d", head->status);
		end_lb_check(c, head->status < 400 ? NULL : why.text);
	}
}

static void start_lb_check(struct lb_app *app, const struct lb_settings *s, struct lb_backend *b)
{
	char address[REPORT_ADDRESS_MAX];
	struct lb_upstream *u;
	struct lb_check *c;
	int err = open_upstream(app, b, &u);

	b->check_ms = loop_now_ms(&app->loop) + (uint64_t)s->check_interval.value;
	if (err < 0) {
		if (err != ERR_LIMIT)
			note_check(app, b, "no connection");
		return;
	}
	c = mem_new(sizeof(*c));
	*c = (struct lb_check){ u, { .call = on_check_late, .context = c }, *s->check == '/' };
	app->checks++;
	u->wire.watch.call = on_check_event;
	u->wire.watch.context = c;
	buf_reset(&app->out);
	if (s->send_proxy.value)
		origin_build(&(struct origin){ 0 }, (int)s->send_proxy.value, &app->out);
	if (c->is_http)
		buf_printf(&app->out,
			   "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: swarmbox-check\r\n"
			   "Connection: close\r\n\r\n",
			   s->check,
			   s->host.count && *s->host.items[0] != '*'
				   ? s->host.items[0]
				   : report_address(b->address, b->port, address));
	wire_send(app, &u->wire, buf_slice(&app->out), 0);
	loop_timer_set(&app->loop, &c->limit, b->check_ms);
	/* After an error, the timer ends the check. */
	(void)loop_watch(&app->loop, &u->wire.watch, u->wire.watch.fd, RELAY_EVENTS);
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
