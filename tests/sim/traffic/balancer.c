/* Implements balancer.h. The counters have the form of report_stats (applets/lb/report). */
#include "balancer.h"
#include <string.h>
#include "../compose/programs.h"
#include "../scenario.h"
#include "applets/lib/routes/request_log.h"
#include "applets/lib/routes/route.h"
#include "applets/manager/dispatch/request_spaces.h"
#include "base/mem.h"
#include "applets/lib/net/netmap.h"

enum { PERIODS_A_MINUTE = 60000 / SESSION_LOAD_MS, PERIOD_US = SESSION_LOAD_MS * MS };

enum { GOOD_MS = 2, ERROR_MS = 2000 }; /* response times: in the first bucket, and in the ninth */

struct route_clients {
	/* requests a minute, and the percentage that fails even at a healthy task */
	uint64_t rate, percent;
	uint64_t unserved_rate; /* additional requests a minute that no task answers */
};

struct route_counters {
	uint64_t good, errors;
	uint64_t due; /* the leftover fraction of a request, times PERIODS_A_MINUTE */
	uint64_t unserved; /* unserved requests, times PERIODS_A_MINUTE */
};

struct kept_request {
	const char *log_id, *entry; /* in the scenario's arena */
	int64_t time_ns;
};

struct host_balancer {
	struct kept_request *kept; /* in the scenario's arena */
	uint32_t kept_count;
	struct map clients; /* a name -> struct route_clients */
	struct map counters; /* a route's name -> struct route_counters */
	/* the requests of balancer_set_load, and when they were last read */
	uint64_t requests, counted_us;
};

struct balancers {
	struct host_balancer hosts[HOSTS];
	struct rng rng;
	uint64_t reports, orders;
	bool are_read; /* the hosts have begun to read the counters regularly */
};

static struct strings list_backend_tasks(struct arena *a, const struct netmap *record)
{
	struct strings ids = {};

	for (uint32_t i = 0; i < record->network_count; i++) {
		const struct netmap_network *n = &record->networks[i];

		for (uint32_t k = 0; n->ingress && k < n->services->task_count; k++) {
			const struct netmap_task *t = &n->services->tasks[k];

			if (!t->closed && !t->refused_ports)
				ids = strings_with(a, &ids, t->id);
		}
	}
	return ids;
}

static bool is_backend_failing(const struct sim *sim, const char *task_id)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c; c = c->next) {
			if (strcmp(c->task, task_id) == 0)
				return c->state != RUNNING || programs_is_buggy(c);
		}
	}
	return true;
}

static void serve_one_period(struct scenario *s, const struct route_clients *clients,
			     const struct strings *backends, struct route_counters *c)
{
	c->unserved += clients->unserved_rate;
	for (c->due += clients->rate; c->due >= PERIODS_A_MINUTE; c->due -= PERIODS_A_MINUTE) {
		const uint64_t turn = c->good + c->errors;
		const bool is_unlucky = rng_below(&s->balancers->rng, 100) < clients->percent;

		if (is_unlucky || !backends->count ||
		    is_backend_failing(s->sim, backends->items[turn % backends->count]))
			c->errors++;
		else
			c->good++;
	}
}

static const struct route_counters *serve_route(struct host *host, const char *name,
						const struct strings *backends)
{
	struct scenario *s = host->sim->scenario;
	struct host_balancer *lb = &s->balancers->hosts[host->number];
	struct route_counters *c = map_get(&lb->counters, slice_of(name));

	if (!c) {
		c = mem_new(sizeof(*c));
		map_set(&lb->counters, slice_of(name), c);
	}
	for (struct map_entry *e = map_first(&lb->clients); e; e = map_next(e)) {
		if (slice_has_prefix(slice_of(name), e->key.data))
			serve_one_period(s, e->value, backends, c);
	}
	return c;
}

static void serve_service_routes(struct host *host, const char *text, struct buf *lines)
{
	struct netmap record = {};
	struct arena a;

	arena_init(&a);
	(void)netmap_parse(&a, slice_of(text), &record, nullptr); /* host.c has checked it */
	const struct strings backends = list_backend_tasks(&a, &record);

	for (uint32_t i = 0; i < record.route_count; i++) {
		struct lb_route *route;

		if (route_parse(record.routes[i], &route, nullptr) < 0)
			continue;
		const struct route_counters *c = serve_route(host, route->set.name, &backends);
		const uint64_t unserved = c->unserved / PERIODS_A_MINUTE;

		buf_printf(lines,
			   "{\"service\":\"%s\",\"route\":\"%s\",\"requests\":%ju,"
			   "\"responses\":[0,%ju,0,%ju,%ju],\"unserved\":%ju,"
			   "\"latency\":\"%ju %ju 0 0 0 0 0 0 0 %ju\",\"backends\":[%s]}\n",
			   record.id, route->set.name, c->good + unserved + c->errors, c->good,
			   unserved, c->errors, unserved, c->good * GOOD_MS + c->errors * ERROR_MS,
			   c->good, c->errors, backends.count ? "{}" : "");
		route_free(route);
	}
	arena_done(&a);
}

static void read_host_counters(struct sim *sim, struct happening *h)
{
	struct host *host = &sim->hosts[h->id];
	struct event ev = { .kind = EVENT_TRAFFIC };
	struct buf lines;

	sim_at(sim, PERIOD_US, read_host_counters, nullptr)->id = h->id;
	if (!host->up || !host->worker)
		return;
	buf_init(&lines, JSON_TEXT_MAX);
	buf_add_str(&lines, "{\"connections\":0}\n");
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e))
		serve_service_routes(host, e->value, &lines);
	ev.traffic.lines = buf_slice(&lines);
	host->load.number++;
	host_deliver(host, 0, WORKER, &ev);
	buf_done(&lines);
}

static struct balancers *find_balancers(struct scenario *s)
{
	if (!s->balancers)
		s->balancers = mem_new(sizeof(*s->balancers));
	return s->balancers;
}

/* The hosts read their counters at different moments. */
static void start_balancers(struct scenario *s)
{
	if (find_balancers(s)->are_read)
		return;
	s->balancers->are_read = true;
	rng_init(&s->balancers->rng, 1);
	for (uint64_t i = 0; i < HOSTS; i++)
		sim_at(s->sim, i * 1700 * MS % PERIOD_US, read_host_counters, nullptr)->id = i;
}

void balancer_send_requests(struct scenario *s, char *const *args)
{
	const struct host *host = scenario_host(s, args[0]);
	struct route_clients clients = {};

	if (!host)
		return;
	if (slice_to_u64(slice_of(args[1]), UINT32_MAX, &clients.rate) < 0 ||
	    slice_to_u64(slice_of(args[3]), 100, &clients.percent) < 0) {
		errmsg_set(&s->error, 0, "the requests and the percent must be numbers");
		return;
	}
	start_balancers(s);
	mem_free(map_set(&s->balancers->hosts[host->number].clients, slice_of(args[2]),
			 memcpy(mem_new(sizeof(clients)), &clients, sizeof(clients))));
}

void balancer_send_unserved(struct scenario *s, char *const *args)
{
	const struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	start_balancers(s);
	struct route_clients *clients =
		map_get(&s->balancers->hosts[host->number].clients, slice_of(args[2]));

	if (!clients)
		errmsg_set(&s->error, 0, "the host gets no other requests for this route");
	else if (slice_to_u64(slice_of(args[1]), UINT32_MAX, &clients->unserved_rate) < 0)
		errmsg_set(&s->error, 0, "the requests must be a number");
}

void balancer_set_load(struct scenario *s, char *const *args)
{
	if (slice_to_u64(slice_of(args[0]), UINT32_MAX, &s->request_rate) < 0)
		errmsg_set(&s->error, 0, "the requests must be a number");
	s->asked_service = arena_str(&s->arena, slice_of(args[1]));
}

/* The service has two routes, and each gets half of the requests. */
static struct slice count_service_requests(struct scenario *s, const struct host *host)
{
	const struct service *service =
		state_find_name(&s->sim->checks.shadow, OBJECT_SERVICE, s->asked_service);
	struct host_balancer *lb = &find_balancers(s)->hosts[host->number];
	const uint64_t elapsed_us = s->sim->now_us - lb->counted_us;

	lb->counted_us = s->sim->now_us;
	if (!service)
		return (struct slice){};
	lb->requests += elapsed_us * s->request_rate / SECOND;
	const char *route = arena_printf(&s->arena, "{\"service\":\"%s\",\"requests\":%ju}\n",
					 service->meta.id, lb->requests / 2);

	return slice_of(arena_printf(&s->arena, "%s{}\n%s", route, route));
}

void balancer_tell_requests(struct host *host)
{
	struct event ev = { .kind = EVENT_TRAFFIC };

	if (host->sim->scenario)
		ev.traffic.lines = count_service_requests(host->sim->scenario, host);
	host_deliver(host, 0, WORKER, &ev);
}

void balancer_keep_request(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	const struct service *service =
		state_find_name(&s->sim->checks.shadow, OBJECT_SERVICE, args[2]);

	if (!host || !service) {
		errmsg_set(&s->error, 0, "no such host or service");
		return;
	}
	struct host_balancer *lb = &find_balancers(s)->hosts[host->number];
	const char *log_id = request_spaces_log_of(&s->arena, &s->sim->checks.shadow, service);
	const int64_t time_ns = host_wall_ns(host);
	struct buf entry;

	buf_init(&entry, REQUEST_LOG_ENTRY_MAX);
	request_log_begin_entry(time_ns, &entry);
	buf_printf(&entry, ",\"method\":\"GET\",\"target\":\"%s\",\"status\":502,\"route\":\"%s\"}",
		   args[1], args[2]);
	lb->kept = arena_grow(&s->arena, lb->kept, lb->kept_count, sizeof(*lb->kept));
	lb->kept[lb->kept_count++] =
		(struct kept_request){ arena_str(&s->arena, slice_of(log_id)),
				       arena_str(&s->arena, buf_slice(&entry)), time_ns };
	buf_done(&entry);
	if (host->up && host->worker)
		host_deliver(host, 0, WORKER, &(struct event){ .kind = EVENT_REQUESTS });
}

/* Ignores the requested number of last entries (the tail), so the client must shorten the log
 * itself. */
void balancer_read_requests(struct host *host, const struct effect_requests *x)
{
	struct scenario *s = host->sim->scenario;
	const struct host_balancer *lb = s ? &find_balancers(s)->hosts[host->number] : nullptr;
	struct event ev = { .kind = EVENT_REQUESTS, .requests = { x->id, .next = x->at } };
	struct buf frame;

	buf_init(&frame, 2 * (size_t)REQUEST_LOG_ENTRY_MAX);
	ev.requests.is_end = !lb || x->at.places[0] == lb->kept_count;
	if (!ev.requests.is_end) {
		const struct kept_request *r = &lb->kept[ev.requests.next.places[0]++];

		if (strcmp(r->log_id, x->log_id) == 0 && r->time_ns >= x->since_ns)
			request_log_add_frame(r->time_ns, slice_of(r->entry), &frame);
	}
	ev.requests.frames = buf_slice(&frame);
	host_deliver(host, 0, WORKER, &ev);
	buf_done(&frame);
}

void balancer_restart(struct scenario *s, char *const *args)
{
	const struct host *host = scenario_host(s, args[0]);

	start_balancers(s);
	if (host)
		map_done_with_values(&s->balancers->hosts[host->number].counters);
}

void balancer_show_messages(struct scenario *s, char *const *args)
{
	(void)args;
	start_balancers(s);
	buf_printf(&s->output, "%ju reports, %ju orders\n", s->balancers->reports,
		   s->balancers->orders);
	s->balancers->reports = s->balancers->orders = 0;
}

void balancer_note_message(struct host *host, struct slice message)
{
	const struct scenario *s = host->sim->scenario;
	const struct json *root;
	struct arena a;

	if (!s || !s->balancers)
		return;
	arena_init(&a);
	if (json_parse(&a, message, &root, nullptr) == 0) {
		s->balancers->reports += json_get(root, "Answers") != nullptr;
		s->balancers->orders += json_get(root, "Watch") != nullptr;
	}
	arena_done(&a);
}

void balancer_done(struct scenario *s)
{
	for (int i = 0; s->balancers && i < HOSTS; i++) {
		map_done_with_values(&s->balancers->hosts[i].clients);
		map_done_with_values(&s->balancers->hosts[i].counters);
	}
	mem_free(s->balancers);
}
