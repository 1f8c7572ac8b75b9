/* UDP: sends a client's datagrams to one backend as long as they continue, and returns the
 * answers. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "applets/lb/edge/main.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "io/sock.h"

enum { DATAGRAM_TURN = 64 };	/* datagrams read from one socket in an iteration of the loop */

struct lb_flow {
	struct loop_watch watch;	/* on the socket to the backend */
	struct loop_timer idle;
	struct lb_flow *next;		/* in its hash chain */
	struct lb_listener *from;
	struct lb_backend *backend;
	struct sock_datagram client;	/* the ends of its last datagram */
	int has_others;			/* its backend was healthy, and not the only one */
	uint64_t last_ms;
	uint64_t silent_from_ms;	/* if no answer arrives by then, the backend's node counts
					 * as down; 0: no limit */
};

static struct ip address_of_sender(const struct sock_datagram *client)
{
	return sock_address_ip(&client->from.any);
}

static struct lb_flow **flow_chain(struct lb_app *app, const struct sock_datagram *client)
{
	const struct ip from = address_of_sender(client);
	const uint32_t ends = bytes_get_u32(from.bytes + 4) + bytes_get_u32(from.bytes + IPV4_AT);
	const uint32_t h = ends * 2654435761u ^ sock_address_port(&client->from) * 2246822519u;

	return &app->flows[h >> 22];
}

static void forget_flow(struct lb_flow *f)
{
	struct lb_app *app = f->from->app;
	struct lb_flow **at = flow_chain(app, &f->client);

	while (*at != f)
		at = &(*at)->next;
	*at = f->next;
	app->flow_count--;
	f->from->port->users--;
	loop_timer_clear(&app->loop, &f->idle);
	loop_close(&app->loop, &f->watch);
	mem_free(f);
}

static void end_flow(struct lb_flow *f)
{
	pool_close(f->backend);
	forget_flow(f);
}

/* Handles a refused datagram: the client's next one goes to another backend. */
static void flow_failed(struct lb_flow *f)
{
	pool_failed(f->from->port->pool, f->backend, loop_now_ms(&f->from->app->loop));
	pool_close(f->backend);
	forget_flow(f);
}

/* Ends an idle client. The timer is not moved with each datagram; it checks here whether there was
 * traffic. */
static void flow_idle(struct loop_timer *t)
{
	struct lb_flow *f = t->context;
	struct loop *l = &f->from->app->loop;

	if (f->last_ms + LB_FLOW_IDLE_MS > loop_now_ms(l))
		loop_timer_set(l, t, f->last_ms + LB_FLOW_IDLE_MS);
	else
		end_flow(f);
}

static void relay_answers(struct loop_watch *w, uint32_t events)
{
	struct lb_flow *f = w->context;
	struct lb_app *app = f->from->app;

	(void)events;
	for (int i = 0; i < DATAGRAM_TURN; i++) {
		ssize_t n = recv(w->fd, app->pool.buffer, RELAY_BUFFER, 0);

		if (n < 0 && errno == EAGAIN)
			return;
		if (n < 0) {
			flow_failed(f);
			return;
		}
		pool_succeeded(f->from->port->pool, f->backend);
		f->silent_from_ms = 0;
		f->last_ms = loop_now_ms(&app->loop);
		/* Datagrams that cannot be sent are lost. */
		sock_answer(f->from->watch.fd, &f->client, app->pool.buffer, (size_t)n);
	}
}

/* Drops clients to make room for a new one of `port`. Returns 0 if none may be dropped. */
static int drop_for_flow(struct lb_app *app, const struct lb_port *port, uint32_t source)
{
	const struct lb_port *fullest = lb_fullest(&app->lb, 1);
	struct lb_user *users = mem_new((fullest->users + 1) * sizeof(*users));
	uint64_t now_ms = loop_now_ms(&app->loop);
	uint32_t count = 0, leavers;

	for (size_t i = 0; i < sizeof(app->flows) / sizeof(app->flows[0]); i++)
		for (struct lb_flow *f = app->flows[i]; f; f = f->next)
			if (f->from->port == fullest)
				users[count++] = (struct lb_user){ .of = f,
					.source = origin_source(address_of_sender(&f->client)),
					.idle_ms = (uint32_t)(now_ms - f->last_ms) };
	leavers = lb_choose_leavers(users, count, app->flows_max / LB_LEAVERS + 1,
		port == fullest ? source : 0);
	lb_tell_full(app, fullest, leavers);
	for (uint32_t i = 0; i < leavers; i++)
		end_flow(users[i].of);
	mem_free(users);
	return leavers > 0;
}

static int connect_flow(const struct lb_backend *b, uint32_t passes)
{
	if (!b->elsewhere)
		return sock_connect_udp(b->address, b->port, NULL);
	return sock_connect_udp_dscp(b->address, b->port, lb_mark(passes + 1), NULL);
}

static struct lb_flow *new_flow(struct lb_listener *from, const struct sock_datagram *client)
{
	struct lb_app *app = from->app;
	struct lb_flow **chain = flow_chain(app, client);
	uint32_t source = origin_source(address_of_sender(client));
	struct lb_request request = lb_new_request(app, from->port->pool,
						   address_of_sender(client));
	struct lb_backend *b;
	struct lb_flow *f;
	int fd;

	if (rate_is_exceeded(&app->rates, from->port->pool, source, loop_now_ms(&app->loop)))
		return NULL;
	if (app->flow_count >= app->flows_max && !drop_for_flow(app, from->port, source))
		return NULL;
	request.passes = lb_passes(client->dscp);
	b = pool_pick(from->port->pool, &request);
	if (!b)
		return NULL;
	f = mem_new(sizeof(*f));
	f->watch.call = relay_answers;
	f->watch.context = f;
	fd = connect_flow(b, request.passes);
	if (fd < 0 || loop_watch(&app->loop, &f->watch, fd, EPOLLIN) < 0) {
		if (fd >= 0)
			close(fd);
		pool_close(b);
		mem_free(f);
		return NULL;
	}
	f->from = from;
	f->backend = b;
	f->client = *client;
	f->has_others = request.others && !b->down;
	router_count(from->port->pool, b, 0, false, 0);
	if (b->elsewhere && request.others)
		f->silent_from_ms = request.now_ms + LB_SILENT_MS;
	f->idle.call = flow_idle;
	f->idle.context = f;
	loop_timer_set(&app->loop, &f->idle, loop_now_ms(&app->loop) + LB_FLOW_IDLE_MS);
	f->next = *chain;
	*chain = f;
	app->flow_count++;
	from->port->users++;
	return f;
}

/* Returns the client's flow. If its task has ended or the task's node is silent, the client gets a
 * new flow to another task. */
static struct lb_flow *flow_of(struct lb_listener *from, const struct sock_datagram *client)
{
	struct lb_flow *f = *flow_chain(from->app, client);

	while (f && (f->from != from ||
		     memcmp(&f->client.from, &client->from, sock_address_size(&client->from)) != 0))
		f = f->next;
	if (f && (f->backend->gone || (f->backend->down && f->has_others))) {
		end_flow(f);
		f = NULL;
	} else if (f && f->silent_from_ms && f->silent_from_ms <= loop_now_ms(&from->app->loop)) {
		flow_failed(f);
		f = NULL;
	}
	return f ? f : new_flow(from, client);
}

void lb_datagram(struct loop_watch *w, uint32_t events)
{
	struct lb_listener *from = w->context;
	struct lb_app *app = from->app;

	(void)events;
	for (int i = 0; i < DATAGRAM_TURN; i++) {
		struct sock_datagram client;
		ssize_t n = sock_receive(w->fd, app->pool.buffer, RELAY_BUFFER, &client);
		struct lb_flow *f;

		if (n < 0)
			return;
		f = flow_of(from, &client);
		if (!f)
			continue;
		f->client.to = client.to;
		f->last_ms = loop_now_ms(&app->loop);
		/* This may report the refusal of an earlier datagram. */
		if (send(f->watch.fd, app->pool.buffer, (size_t)n, MSG_NOSIGNAL) < 0 &&
		    errno == ECONNREFUSED)
			flow_failed(f);
	}
}

void lb_udp_drop(struct lb_app *app, const struct lb_listener *from)
{
	for (size_t i = 0; i < sizeof(app->flows) / sizeof(app->flows[0]); i++) {
		struct lb_flow *f = app->flows[i];

		while (f) {
			struct lb_flow *next = f->next;

			if (f->from == from)
				end_flow(f);
			f = next;
		}
	}
}
