/* What all clients' connections have in common: their list, limits and counters. */
#include "applets/lb/edge/main.h"
#include "applets/lb/report/kept_requests.h"
#include "base/mem.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	SAMPLE_MAX = 8192,	/* connections that are compared to make room */
	WEIGHT_BYTES = 128 << 10,	/* of memory count as a further connection */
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

intptr_t lb_count_source(const struct lb_client *c, int change)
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
		lb_count_source(c, 1);
}

void lb_leave(struct lb_client *c)
{
	*c->link = c->next;
	if (c->next)
		c->next->link = c->link;
	c->port->users--;
	c->app->totals.connections--;
	if (c->is_counted)
		lb_count_source(c, -1);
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
	struct lb_member *m = NULL;

	app->totals.errors[a->reason]++;
	app->totals.retries += a->tries > 1;
	if (pool)
		m = router_count(pool, a->backend, a->status, a->is_served, a->duration_ms);
	if (m)
		latency_observe(&m->latency, a->response_ms);
	if (route->set.access_log.value || kept_requests_is_notable(route, a))
		lb_log_access(app, route, m, a);
	lb_wake_by(app, &app->tick, loop_now_ms(&app->loop) + LB_TICK_MS);
}
