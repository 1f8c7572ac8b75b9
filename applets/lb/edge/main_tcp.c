/* TCP connections: connects a client to a backend, and relays until both sides have ended. */
#include <string.h>
#include <unistd.h>

#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/sock.h"

enum {
	CLIENT = 0, BACKEND = 1,	/* sides of the relay */
	SPARE_MAX = 64,			/* freed connections kept: 30 KiB */
};

/* Takes some 550 bytes; the sockets in the kernel take 15 KiB. */
struct lb_connection {
	struct lb_client client;	/* `next` also links app->spare */
	struct splice relay;
	struct loop_timer limit;	/* for the queue, for connecting, then for silence */
	struct lb_pool *pool;
	struct lb_backend *backend;
	struct lb_request request;
	struct lb_waiter waiter;
	struct origin from;
	uint64_t begin_ms, connected_ms;	/* the second: 0 until a backend has accepted */
	uint16_t tries;
	int fd;				/* the client's socket while we connect to a backend; then
					 * the relay owns it, and this is -1 */
};

static void try_backend(struct lb_connection *c);

static struct lb_connection *new_lb_connection(struct lb_app *app)
{
	struct lb_connection *c = app->spare;

	if (!c)
		return mem_new(sizeof(*c));
	app->spare = (struct lb_connection *)c->client.next;
	app->spare_count--;
	memset(c, 0, sizeof(*c));
	return c;
}

static void free_lb_connection(struct lb_connection *c, enum lb_reason reason)
{
	struct lb_app *app = c->client.app;
	const uint64_t now_ms = loop_now_ms(&app->loop);

	lb_account(&c->client, c->pool, &(struct lb_access){ .from = &c->from, .id = "",
		.backend = c->backend, .tries = c->tries, .reason = reason,
		.bytes = c->relay.side[BACKEND].bytes,
		.duration_ms = now_ms - c->begin_ms,
		.response_ms = (c->connected_ms ? c->connected_ms : now_ms) - c->begin_ms,
		.held_ms = (c->tries ? c->request.now_ms : now_ms) - c->begin_ms });
	loop_timer_clear(&app->loop, &c->limit);
	if (c->backend)
		pool_close(c->backend);
	queue_leave(c->pool, &c->waiter);
	queue_wake(c->pool);
	pool_release(c->pool);
	lb_leave(&c->client);
	if (app->spare_count < SPARE_MAX) {
		c->client.next = (struct lb_client *)app->spare;
		app->spare = c;
		app->spare_count++;
	} else {
		mem_free(c);
	}
}

static void on_tcp_relay_end(struct splice *r, int err)
{
	(void)err;
	free_lb_connection(r->context, LB_FINE);
}

/* Ends the connection with a reset, which informs the client at once. */
static void reset_lb_connection(struct lb_connection *c, enum lb_reason reason)
{
	if (c->fd >= 0) {
		sock_reset_on_close(c->fd);
		close(c->fd);
	} else {
		sock_reset_on_close(c->relay.side[CLIENT].watch.fd);
		sock_reset_on_close(c->relay.side[BACKEND].watch.fd);
	}
	splice_stop(&c->relay);
	free_lb_connection(c, reason);
}

static void cut_connection(struct lb_client *c)
{
	reset_lb_connection((struct lb_connection *)c, LB_NO_ROOM);
}

static void backend_failed(struct lb_connection *c)
{
	struct loop *l = &c->client.app->loop;

	loop_close(l, &c->relay.side[BACKEND].watch);
	pool_failed(c->pool, c->backend, loop_now_ms(l));
	pool_close(c->backend);
	try_backend(c);
}

/* A silent connection may stay, unless the route sets idle-timeout. */
static void on_tcp_limit(struct loop_timer *t)
{
	struct lb_connection *c = t->context;
	struct loop *l = &c->client.app->loop;
	const struct option_number *idle = &c->pool->route->set.idle_timeout;

	if (c->waiter.is_queued)
		try_backend(c);
	else if (c->fd >= 0)
		backend_failed(c);
	else if (idle->given && c->relay.moved_ms + (uint64_t)idle->value <= loop_now_ms(l))
		reset_lb_connection(c, LB_SLOW_CLIENT);
	else if (idle->given)
		loop_timer_set(l, t, c->relay.moved_ms + (uint64_t)idle->value);
}

/* Handles the first event of the backend's socket. */
static void on_backend_connected(struct loop_watch *w, uint32_t events)
{
	struct lb_connection *c = w->context;
	struct lb_app *app = c->client.app;

	/* Only an error or a hangup needs a check. */
	if ((events & (EPOLLERR | EPOLLHUP)) && sock_connected(w->fd, NULL) < 0) {
		backend_failed(c);
		return;
	}
	if (c->pool->route->set.idle_timeout.given)
		loop_timer_set(&app->loop, &c->limit, 0);
	else
		loop_timer_clear(&app->loop, &c->limit);
	c->relay.moved_ms = c->connected_ms = loop_now_ms(&app->loop);
	pool_succeeded(c->pool, c->backend);
	if (c->waiter.is_probe)
		queue_note_return(c->pool, &c->waiter, c->backend, c->relay.moved_ms);
	buf_reset(&app->out);
	lb_add_origin(c->pool->route, &c->from, c->fd, &app->out);
	if (splice_give(&c->relay, CLIENT, buf_slice(&app->out)) < 0 ||
	    splice_start(&c->relay, c->fd, w->fd) < 0) {
		reset_lb_connection(c, LB_NO_ROOM);
		return;
	}
	c->fd = -1;
	/* The server has already sent something. */
	if (events & ~(uint32_t)EPOLLOUT)
		w->call(w, events);
}

static void wake_queued_connection(void *context)
{
	struct lb_connection *c = context;

	loop_timer_set(&c->client.app->loop, &c->limit, 0);
}

/* The client's bytes stay in its socket meanwhile. */
static void wait_for_backend(struct lb_connection *c)
{
	const uint64_t look_ms = queue_next_look(c->pool, &c->waiter, c->request.now_ms);

	if (look_ms == UINT64_MAX)
		loop_timer_clear(&c->client.app->loop, &c->limit);
	else
		loop_timer_set(&c->client.app->loop, &c->limit, look_ms);
}

/* Tries the backends until one connects, each at most once. Continues in on_backend_connected() or
 * on_tcp_limit(). A connection to another node's lb is marked as forwarded. */
static void try_backend(struct lb_connection *c)
{
	struct loop *l = &c->client.app->loop;
	struct loop_watch *w = &c->relay.side[BACKEND].watch;
	uint64_t limit_ms = (uint64_t)c->pool->route->set.connect_timeout.value;

	c->request.now_ms = loop_now_ms(l);
	for (;;) {
		struct lb_backend *b = c->backend = queue_pick(c->pool, &c->waiter, &c->request);
		int fd;

		if (c->waiter.is_queued) {
			wait_for_backend(c);
			return;
		}
		if (!b) {
			reset_lb_connection(c, exchange_reason_of_queue(&c->waiter,
					    c->tries ? LB_UNREACHABLE : LB_NO_BACKEND));
			return;
		}
		c->tries++;
		fd = sock_connect_tcp_dscp(b->address, b->port,
					   b->elsewhere ? lb_mark(c->request.passes + 1) : 0, NULL);
		w->call = on_backend_connected;
		w->context = c;
		if (fd >= 0 && loop_watch(l, w, fd, RELAY_EVENTS) == 0) {
			loop_timer_set(l, &c->limit, c->request.now_ms +
				(b->elsewhere && c->request.others ? LB_PASS_MS : limit_ms));
			return;
		}
		if (fd >= 0)
			close(fd);
		if (fd == ERR_LIMIT) {
			/* The lack of descriptors is not the backend's fault. */
			lb_pause(c->client.port);
			reset_lb_connection(c, LB_NO_ROOM);
			return;
		}
		pool_failed(c->pool, b, loop_now_ms(l));
		pool_close(b);
	}
}

void lb_serve_tcp(const struct lb_client *client, struct lb_pool *pool, int fd,
		  const struct origin *from)
{
	struct lb_connection *c = new_lb_connection(client->app);

	lb_enter(&c->client, client, cut_connection, &c->relay.moved_ms);
	c->relay.done = on_tcp_relay_end;
	c->relay.context = c;
	splice_init(&c->relay, &client->app->pool);
	c->pool = pool;
	c->pool->holds++;
	c->fd = fd;
	c->from = *from;
	c->request = lb_new_request(client->app, c->pool, from->address[0]);
	c->begin_ms = c->request.now_ms;
	if (c->pool->elsewhere)
		c->request.passes = lb_passes(sock_dscp(fd, ip_family(from->address[0])));
	c->waiter = (struct lb_waiter){ .holding = &client->app->host.holding,
		.wake = wake_queued_connection, .context = c, .may_be_held = true };
	c->limit.call = on_tcp_limit;
	c->limit.context = c;
	if (rate_is_exceeded(&client->app->rates, c->pool, client->source, c->request.now_ms))
		reset_lb_connection(c, LB_CLIENT_RATE);
	else
		try_backend(c);
}
