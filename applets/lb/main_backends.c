/* Connections to backends: those that wait for the next request, and those of health checks. */
#include "applets/lb/main_wire.h"
#include "applets/lb/rewrite.h"
#include "base/mem.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	ALL, UNUSED,		/* the lists of lb_upstream.in */
	CHECKS_MAX = 64,	/* at once: half of LB_SPARE_FDS */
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

int upstream_take(struct lb_app *app, struct lb_backend *b, uint64_t age_ms,
		  struct lb_upstream **upstream)
{
	struct lb_upstream *u = b->idle;
	int fd;

	if (u && loop_now_ms(&app->loop) - u->used_ms < age_ms) {
		unlink_upstream(u, UNUSED);
		u->wire.has_sent = 0;
		*upstream = u;
		return 0;
	}
	fd = sock_connect_tcp(b->address, b->port, NULL);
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

void upstream_release(struct lb_upstream *u, int is_reusable)
{
	struct lb_app *app = u->app;
	struct wire *w = &u->wire;

	if (!is_reusable || w->in_len || w->out_len || w->readable || !w->watch.events ||
	    u->backend->gone || app->unused + app->totals.connections > app->connections_max) {
		close_upstream(u);
		return;
	}
	w->watch.call = on_unused_event;
	w->watch.context = u;
	u->used_ms = loop_now_ms(&app->loop);
	link_upstream(u, UNUSED, &u->backend->idle);
	app->unused++;
}

void lb_sweep_upstreams(struct lb_app *app)
{
	for (struct lb_upstream *u = app->upstreams, *next; u && app->unused; u = next) {
		next = u->in[ALL].next;
		if (u->in[UNUSED].link &&
		    (u->backend->gone || loop_now_ms(&app->loop) - u->used_ms >= LB_UNUSED_MS))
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
	struct http_head head;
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
		got = rewrite_parse_response(in, &app->cipher, &head);
	if (got == ERR_MORE) {
		wire_keep(app, w, in, 1);
	} else if (got < 0) {
		end_lb_check(c, w->has_sent ? "no HTTP response" : "no connection");
	} else if (got > 0) {
		errmsg_set(&why, 0, "status %d", head.status);
		end_lb_check(c, head.status < 400 ? NULL : why.text);
	}
}

static void start_lb_check(struct lb_app *app, const struct lb_settings *s, struct lb_backend *b)
{
	char address[REPORT_ADDRESS_MAX];
	struct lb_upstream *u;
	struct lb_check *c;
	int err = upstream_take(app, b, 0, &u);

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
