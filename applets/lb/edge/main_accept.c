/* Accepts clients' connections, reads a PROXY header or a ClientHello, and passes each one on. */
#include <unistd.h>

#include "applets/lb/tls/client_hello.h"
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/sock.h"

enum {
	ACCEPT_TURN = 16,	/* connections accepted from one port in an iteration of the loop */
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
	if (limit && lb_count_source(c, 0) >= limit)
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
