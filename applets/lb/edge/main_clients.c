/* What all clients' connections have in common: accepting, the PROXY header, limits, counters. */
#include <unistd.h>

#include "applets/lb/tls/client_hello.h"
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/clock.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	ACCEPT_TURN = 16,	/* connections accepted from one port in an iteration of the loop */
	SAMPLE_MAX = 8192,	/* connections that are compared to make room */
	WEIGHT_BYTES = 128 << 10,	/* of memory count as a further connection */
};

/* A connection whose PROXY header, or whose ClientHello for passthrough, has not arrived yet. */
struct lb_greeting {
	struct lb_client client;
	struct loop_watch watch;
	struct loop_timer limit;
	uint64_t begin_ms;
	struct origin from;
	int has_origin;		/* it has no PROXY header left to send */
};

static intptr_t count_for_client(const struct lb_client *c, int of_streams, int change)
{
	uint64_t key = (uint64_t)c->source << 17 | (uint64_t)of_streams << 16 | c->port->at.port;
	intptr_t count = (intptr_t)map_get(&c->app->sources, map_id_key(&key)) + change;

	if (count)
		map_set(&c->app->sources, map_id_key(&key), (void *)count);
	else
		map_remove(&c->app->sources, map_id_key(&key));
	return count;
}

/* Changes the number of connections from the client's address to its port, and returns it. */
static intptr_t count_source(const struct lb_client *c, int change)
{
	return count_for_client(c, 0, change);
}

intptr_t lb_count_streams(const struct lb_client *c, int change)
{
	return count_for_client(c, 1, change);
}

void lb_enter(struct lb_client *c, const struct lb_client *from, void (*cut)(struct lb_client *c),
	const uint64_t *moved_ms)
{
	*c = *from;
	c->cut = cut;
	c->moved_ms = moved_ms;
	c->link = &c->app->clients;
	c->next = *c->link;
	if (c->next)
		c->next->link = &c->next;
	*c->link = c;
	c->port->users++;
	c->app->totals.connections++;
	if (c->is_counted)
		count_source(c, 1);
}

void lb_leave(struct lb_client *c)
{
	*c->link = c->next;
	if (c->next)
		c->next->link = c->link;
	c->port->users--;
	c->app->totals.connections--;
	if (c->is_counted)
		count_source(c, -1);
	lb_wake_by(c->app, &c->app->tick, loop_now_ms(&c->app->loop) + LB_TICK_MS);
}

static int may_tell_full(struct lb_app *app)
{
	uint64_t now_ms = loop_now_ms(&app->loop);

	if (app->told_ms && app->told_ms + LB_TELL_MS > now_ms)
		return 0;
	app->told_ms = now_ms;
	return 1;
}

void lb_tell_full(struct lb_app *app, const struct lb_port *port, uint32_t leavers)
{
	if (!may_tell_full(app))
		return;
	log_printf(LOG_WARNING, "lb: port %u/%s is full with %u clients: disconnected %u that "
		   "were idle", port->at.port, port->at.kind == LB_UDP ? "udp" : "tcp", port->users,
		   leavers);
}

int lb_make_room(struct lb_app *app, const struct lb_port *port, uint32_t source)
{
	const struct lb_port *fullest = lb_fullest(&app->lb, 0);
	uint64_t now_ms = loop_now_ms(&app->loop);
	uint32_t seen = 0, count = 0, leavers, every;
	struct lb_user *users;

	if (!fullest)
		return 0;
	every = fullest->users / SAMPLE_MAX + 1;
	users = mem_new((fullest->users / every + 1) * sizeof(*users));
	for (struct lb_client *c = app->clients; c; c = c->next)
		if (c->port == fullest && seen++ % every == 0)
			users[count++] = (struct lb_user){ .of = c, .source = c->source,
				.idle_ms = (uint32_t)(now_ms - *c->moved_ms) };
	leavers = lb_choose_leavers(users, count, count / LB_LEAVERS + 1,
		port == fullest ? source : 0);
	lb_tell_full(app, fullest, leavers);
	for (uint32_t i = 0; i < leavers; i++)
		((struct lb_client *)users[i].of)->cut(users[i].of);
	mem_free(users);
	return leavers > 0;
}

void lb_free_memory(struct lb_app *app)
{
	uint64_t now_ms = loop_now_ms(&app->loop);
	size_t wanted = app->held - app->held_max + app->held_max / LB_LEAVERS, freed = 0;
	uint32_t every = app->totals.connections / SAMPLE_MAX + 1, seen = 0, count = 0, n = 0;
	struct lb_user *users = mem_new(app->totals.connections * sizeof(*users));

	for (struct lb_client *c = app->clients; c; c = c->next) {
		uint32_t weight = c->weigh ? (uint32_t)(c->weigh(c) / WEIGHT_BYTES) : 0;

		if (c->weigh && (weight || seen++ % every == 0))
			users[count++] = (struct lb_user){ .of = c, .source = c->source,
				.idle_ms = (uint32_t)(now_ms - *c->moved_ms), .weight = weight };
	}
	count = lb_choose_leavers(users, count, count / LB_LEAVERS + 1, 0);
	for (; n < count && freed < wanted; n++) {
		struct lb_client *c = users[n].of;

		freed += c->weigh(c);
		c->cut(c);
	}
	mem_free(users);
	if (n && may_tell_full(app))
		log_printf(LOG_WARNING, "lb: connections hold more than %zu MiB: disconnected %u "
			   "of the addresses that hold most", app->held_max >> 20, n);
}

void lb_pause(struct lb_port *port)
{
	struct lb_listener *both[] = { port->listener, port->twin };

	for (int i = 0; i < 2 && both[i]; i++) {
		struct loop *l = &both[i]->app->loop;

		loop_unwatch(l, &both[i]->watch);
		loop_timer_set(l, &both[i]->resume, loop_now_ms(l) + LB_PAUSE_MS);
	}
}

struct lb_request lb_new_request(struct lb_app *app, const struct lb_pool *pool, struct ip client)
{
	return (struct lb_request){ .now_ms = loop_now_ms(&app->loop), .since = pool->failures,
		.client = client, .zone = app->lb.router.zone, .random = rng_next(&app->rng) };
}

void lb_add_origin(const struct lb_route *route, struct origin *from, int fd, struct buf *out)
{
	if (!route->set.send_proxy.value)
		return;
	for (int end = 0; end < 2 && !from->port[1]; end++) {
		const union sock_address a = end ? sock_own_end(fd) : sock_other_end(fd);

		if (a.any.sa_family)
			origin_set(from, end, sock_address_ip(&a.any), sock_address_port(&a));
	}
	origin_build(from, (int)route->set.send_proxy.value, out);
}

void lb_account(struct lb_client *c, struct lb_pool *pool, struct lb_access *a)
{
	const struct lb_route *route = (pool ? pool : c->port->pool)->route;
	struct lb_app *app = c->app;
	size_t before = app->log.len;

	app->totals.errors[a->reason]++;
	app->totals.retries += a->tries > 1;
	if (pool)
		router_count(pool, a->backend, a->status, a->is_served, a->duration_ms);
	lb_wake_by(app, &app->tick, loop_now_ms(&app->loop) + LB_TICK_MS);
	if (!route->set.access_log.value)
		return;
	a->wall_ns = clock_wall_ns();
	a->route = pool ? route->set.name : "";
	report_access((enum lb_log)route->set.access_log.value, a, &app->log);
	if (app->log.failed) {
		buf_reset(&app->log);
		app->log.len = before;
		app->totals.errors[LB_LOG_LOST]++;
	}
}

/* ---- new connections ---- */

static void refuse_client(struct lb_app *app, int fd, enum lb_reason reason)
{
	app->totals.errors[reason]++;
	sock_reset_on_close(fd);
	close(fd);
}

/* passed: the pool that takes the connection undecrypted, or NULL. */
static void serve_client(struct lb_client *c, int fd, const struct origin *from,
			 struct lb_pool *passed)
{
	int64_t limit = c->port->pool->route->set.client_limit.value;

	c->source = origin_source(from->address[0]);
	c->is_counted = limit > 0;
	if (limit && count_source(c, 0) >= limit)
		refuse_client(c->app, fd, LB_CLIENT_LIMIT);
	else if (passed || c->port->at.kind == LB_TCP)
		lb_serve_tcp(c, passed ? passed : c->port->pool, fd, from);
	else
		lb_serve_http(c, fd, from);
}

/* reason: LB_FINE serves the client. */
static void end_greeting(struct lb_greeting *g, struct lb_pool *passed, enum lb_reason reason)
{
	loop_timer_clear(&g->client.app->loop, &g->limit);
	loop_unwatch(&g->client.app->loop, &g->watch);
	lb_leave(&g->client);
	if (!reason)
		serve_client(&g->client, g->watch.fd, &g->from, passed);
	else
		refuse_client(g->client.app, g->watch.fd, reason);
	mem_free(g);
}

static void cut_greeting(struct lb_client *c)
{
	end_greeting((struct lb_greeting *)c, NULL, LB_NO_ROOM);
}

static void on_greeting_late(struct loop_timer *t)
{
	end_greeting(t->context, NULL, LB_SLOW_CLIENT);
}

/* Looks at the ClientHello, and leaves it in the socket. If it is malformed, lb's TLS answers. */
static void look_at_hello(struct lb_greeting *g, uint32_t events)
{
	struct lb_app *app = g->client.app;
	ssize_t got = recv(g->watch.fd, app->pool.buffer, CLIENT_HELLO_MAX, MSG_PEEK);
	struct slice in = { app->pool.buffer, got > 0 ? (size_t)got : 0 };
	char host[ROUTE_HOST_MAX];
	int n = client_hello_find_name(in, &app->out, host);

	if (n != ERR_MORE || events != EPOLLIN)
		end_greeting(g, n < 0 ? NULL : router_find_passthrough(&app->lb.router,
			     (struct slice){ host, (size_t)n }, g->client.port->at), LB_FINE);
}

/* Takes exactly the PROXY header from the socket, when it is complete. */
static void on_greeting_bytes(struct loop_watch *w, uint32_t events)
{
	struct lb_greeting *g = w->context;
	char *bytes = g->client.app->pool.buffer;

	if (!g->has_origin) {
		ssize_t n = recv(w->fd, bytes, ORIGIN_HEADER_MAX, MSG_PEEK);

		n = n > 0 ? origin_parse((struct slice){ bytes, (size_t)n }, &g->from) : ERR_MORE;
		if (n == ERR_MORE && events == EPOLLIN)
			return;
		g->has_origin = n > 0 && recv(w->fd, bytes, (size_t)n, 0) == n;
	}
	if (g->has_origin && g->client.port->has_passthrough)
		look_at_hello(g, events);
	else
		end_greeting(g, NULL, g->has_origin ? LB_FINE : LB_BAD_PROXY);
}

static void greet_client(struct lb_client *c, int fd, struct ip peer)
{
	const struct lb_route *route = c->port->pool->route;
	struct loop *l = &c->app->loop;
	struct origin from = { .size = 0 };
	int has_origin = !route_network(&route->accept_proxy, peer);
	struct lb_greeting *g;

	origin_set(&from, 0, peer, 0);
	if (has_origin && !c->port->has_passthrough) {
		serve_client(c, fd, &from, NULL);
		return;
	}
	g = mem_new(sizeof(*g));
	g->from = from;
	g->has_origin = has_origin;
	g->begin_ms = loop_now_ms(l);
	g->watch = (struct loop_watch){ .call = on_greeting_bytes, .context = g };
	g->limit = (struct loop_timer){ .call = on_greeting_late, .context = g };
	lb_enter(&g->client, c, cut_greeting, &g->begin_ms);
	loop_timer_set(l, &g->limit, g->begin_ms + (uint64_t)route->set.header_timeout.value);
	if (loop_watch(l, &g->watch, fd, RELAY_EVENTS & ~(uint32_t)EPOLLOUT) < 0)
		cut_greeting(&g->client);
}

/* Returns 1 if a new connection may stay. A source that could not get room is refused for a while
 * without a new search, which costs a thousand times as much as its connection. */
static int has_room_for_client(const struct lb_client *c)
{
	struct lb_app *app = c->app;
	uint64_t key = (loop_now_ms(&app->loop) / LB_PAUSE_MS << 16 | c->port->at.port) << 32 |
		       c->source;

	if ((app->totals.connections < app->connections_max &&
	     app->totals.connections + app->relay_count < 2 * app->connections_max) ||
	    (app->refused != key && lb_make_room(app, c->port, c->source)))
		return 1;
	app->refused = key;
	return 0;
}

void lb_accept(struct loop_watch *w, uint32_t events)
{
	struct lb_listener *from = w->context;
	int is_control = from->port->at.kind == LB_CONTROL;

	(void)events;
	for (int i = 0; i < ACCEPT_TURN && w->events; i++) {
		struct lb_client c = { .app = from->app, .port = from->port };
		struct ip peer;
		int fd = sock_accept_from(w->fd, &peer);

		if (fd == ERR_MORE)
			return;
		c.source = origin_source(peer);
		c.app->totals.accepted += fd >= 0 && !is_control;
		if (fd < 0)
			lb_pause(c.port);
		else if (is_control && lb_control_peer(fd) < 0)
			close(fd);
		else if (is_control || has_room_for_client(&c))
			greet_client(&c, fd, peer);
		else
			refuse_client(c.app, fd, LB_NO_ROOM);
	}
}
