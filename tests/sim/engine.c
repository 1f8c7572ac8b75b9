/* The simulated engine: calls, events, containers that end. Implements the engine part of sim.h. */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "bucket.h"
#include "compose/programs.h"
#include "engine.h"
#include "images.h"
#include "scenario.h"
#include "check_tasks.h"
#include "project_users.h"
#include "contents.h"
#include "shares.h"
#include "volume_users.h"
#include "witness.h"

/* A call that is not finished. */
struct ecall {
	uint64_t key, id;
	unsigned life;		/* life of the process that made the call */
	int pieces;		/* deliver the body in pieces */
	int hijacks;
	int cancelled;		/* the caller no longer waits */
	int hangs;		/* carried out or not, but never answered */
	int streaming;		/* events, or a log that is followed */
	uint64_t awaited;	/* serial number of the container whose end it waits for */
	uint64_t asked_us;	/* when the call arrived */
	uint64_t last_us;	/* keeps the pieces in order */
	struct call_seen request;	/* on the heap */
};

static struct slice copy_of(struct slice s)
{
	char *p = mem_new(s.len);

	if (s.len)
		memcpy(p, s.data, s.len);
	return (struct slice){ p, s.len };
}

static void call_free(struct host *host, struct ecall *c)
{
	char key[8];

	map_remove(&host->engine.calls, sim_key(c->key, key));
	mem_free((void *)(uintptr_t)c->request.method.data);
	mem_free((void *)(uintptr_t)c->request.target.data);
	mem_free((void *)(uintptr_t)c->request.body.data);
	mem_free(c);
}

static void forget_past(struct engine *e)
{
	for (size_t i = 0; i < e->past_count; i++)
		mem_free((void *)(uintptr_t)e->past[i].text.data);
	e->past_count = 0;
}

void engine_init_sim(struct host *host)
{
	map_init(&host->engine.calls);
	images_init(host);
}

void engine_done_sim(struct host *host)
{
	struct engine *e = &host->engine;

	while (map_first(&e->calls))
		call_free(host, map_first(&e->calls)->value);
	while (e->containers)
		engine_free(host, e->containers);
	while (e->networks) {
		struct bridge_net *n = e->networks;

		e->networks = n->next;
		mem_free(n);
	}
	images_done(host);
	forget_past(e);
	mem_free(e->past);
}

/* ---- answers ------------------------------------------------------------------- */

static uint64_t in_order(struct host *host, struct ecall *c, uint64_t delay_us)
{
	struct sim *sim = host->sim;

	if (sim->now_us + delay_us < c->last_us)
		delay_us = c->last_us - sim->now_us;
	c->last_us = sim->now_us + delay_us;
	return delay_us;
}

static void say_later(struct host *host, struct ecall *c, const struct event *ev, uint64_t delay_us)
{
	if (!c->cancelled && c->life == host->life && host->up)
		host_deliver(host, in_order(host, c, delay_us), WORKER, ev);
}

/* Splits the body anywhere, as a socket does. */
static void say_pieces(struct host *host, struct ecall *c, struct slice text)
{
	struct sim *sim = host->sim;

	while (text.len) {
		struct event ev = { .kind = EVENT_ENGINE_DATA, .engine_data = { .id = c->id } };
		size_t n = rng_chance(&sim->rng, 1, 3) ? sim_between(sim, 1, text.len) : text.len;

		ev.engine_data.body = (struct slice){ text.data, n };
		say_later(host, c, &ev, sim_between(sim, 50, 3 * MS));
		text.data += n;
		text.len -= n;
	}
}

static const char timeout_text[] = "no answer in time";

static void say_end(struct host *host, struct ecall *c, int status, struct slice body,
		    const char *why)
{
	struct sim *sim = host->sim;
	struct engine *e = &host->engine;
	struct event ev = { .kind = EVENT_ENGINE_REPLY,
			    .engine_reply = { .id = c->id,
					      .status = status,
					      .body = body,
					      .why = slice_of(why),
					      .is_timeout = why == timeout_text } };

	if (e->away && (!e->told_us || e->told_life != c->life)) {
		e->told_us = sim->now_us;
		e->told_life = c->life;
	}
	say_later(host, c, &ev, sim_between(sim, 50, 3 * MS));
}

static void break_call(struct host *host, struct ecall *c, const char *why)
{
	say_end(host, c, 0, (struct slice){ NULL, 0 }, why);
	call_free(host, c);
}

/* ---- events -------------------------------------------------------------------- */

static struct ecall *events_call(struct host *host)
{
	char key[8];

	return map_get(&host->engine.calls, sim_key(host->engine.events_call, key));
}

static void publish_event(struct host *host, struct slice text)
{
	struct engine *e = &host->engine;
	struct ecall *call = events_call(host);

	if (e->away)
		return;
	if (e->past_count == e->past_capacity) {
		e->past_capacity = e->past_capacity ? 2 * e->past_capacity : 64;
		e->past = mem_resize(e->past, e->past_capacity * sizeof(*e->past));
	}
	e->past[e->past_count++] = (struct past_event){ host_wall_ns(host), copy_of(text) };
	if (call)
		say_pieces(host, call, text);
}

void engine_event(struct host *host, const struct container *c, const char *action)
{
	const char *signal = host->engine.is_overdue ? ",\"signal\":\"9\"" : ",\"signal\":\"15\"";
	char text[512];

	snprintf(text, sizeof(text), "{\"Type\":\"container\",\"Action\":\"%s\",\"Actor\":{"
		 "\"ID\":\"%s\",\"Attributes\":{\"com.docker.swarm.node.id\":\"%s\","
		 "\"com.docker.swarm.task.id\":\"%s\"%s}},\"timeNano\":%jd}\n",
		 action, c->id, *c->task ? host->node_id : "", c->task,
		 strcmp(action, "kill") == 0 ? signal : "", host_wall_ns(host));
	sim_trace(host->sim, "engine: %s %s %d", action, c->name, c->exit_code);
	if (!c->is_hidden)
		publish_event(host, slice_of(text));
}

void engine_volume_event(struct host *host, const char *name, const char *action)
{
	char text[512];

	snprintf(text, sizeof(text), "{\"Type\":\"volume\",\"Action\":\"%s\",\"Actor\":{"
		 "\"ID\":\"%s\",\"Attributes\":{\"driver\":\"local\"}}}\n", action, name);
	sim_trace(host->sim, "engine: %s volume %s on %s", action, name, host->name);
	publish_event(host, slice_of(text));
}

void engine_image_event(struct host *host, const char *name, const char *action)
{
	char text[512];

	snprintf(text, sizeof(text), "{\"Type\":\"image\",\"Action\":\"%s\",\"Actor\":{"
		 "\"Attributes\":{\"name\":\"%s\"}}}\n", action, name);
	sim_trace(host->sim, "engine: %s image %s on %s", action, name, host->name);
	publish_event(host, slice_of(text));
}

static void open_events(struct host *host, struct ecall *c)
{
	struct engine *e = &host->engine;
	struct slice rest = c->request.target;
	uint64_t since = 0;

	while (rest.len && !slice_has_prefix(rest, "since="))
		rest.data++, rest.len--;
	if (rest.len) {
		rest = (struct slice){ rest.data + 6, rest.len - 6 };
		(void)slice_to_u64(slice_cut(&rest, '&'), INT64_MAX, &since);
	}
	c->streaming = 1;
	e->events_call = c->key;
	for (size_t i = 0; i < e->past_count; i++) {
		if (e->past[i].wall_ns / 1000000000 >= (int64_t)since)
			say_pieces(host, c, e->past[i].text);
	}
}

/* ---- calls --------------------------------------------------------------------- */

static uint64_t draw_latency(struct host *host, const struct call_seen *r)
{
	struct sim *sim = host->sim;

	if (slice_has_prefix(r->target, "/images/create") ||
	    slice_has_prefix(r->target, "/distribution/"))
		return images_pull_us(sim);
	if (slice_has_prefix(r->target, "/images/") && slice_is(r->method, "POST"))
		return sim_between(sim, 1 * MS, 20 * MS);	/* a tag */
	if (slice_find(r->target, '?') < r->target.len && slice_is(r->method, "POST") &&
	    !slice_has_prefix(r->target, "/containers/create"))
		return sim_between(sim, 1 * MS, 3 * SECOND);	/* a stop */
	if (slice_is(r->method, "GET"))
		return sim_between(sim, 200, 8 * MS);
	return sim_between(sim, 5 * MS, 250 * MS);
}

static int is_events(const struct ecall *c)
{
	return slice_has_prefix(c->request.target, "/events");
}

static int is_log(const struct ecall *c)
{
	struct slice rest = c->request.target, last = { NULL, 0 };

	while (rest.len)
		last = slice_cut(&rest, '/');
	return slice_has_prefix(last, "logs?");
}

static void end_log_call(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	char key[8];
	struct ecall *c = map_get(&host->engine.calls, sim_key(h->id, key));

	(void)sim;
	if (!c)
		return;
	say_end(host, c, 200, (struct slice){ NULL, 0 }, NULL);
	call_free(host, c);
}

static void carry_out_alone(struct host *host, const struct ecall *c, struct buf *nobody)
{
	host->engine.alone = 1;
	(void)engine_carry_out(host, &c->request, nobody);
	host->engine.alone = 0;
}

static void stop_waiting_call(struct sim *sim, struct happening *h);

static void answer_call(struct host *host, struct ecall *c)
{
	struct sim *sim = host->sim;
	struct buf out;
	int status;

	buf_init(&out, (size_t)4 << 20);
	host->engine.alone = c->cancelled;
	host->engine.awaited = 0;
	host->engine.is_overdue = c->awaited != 0;
	status = c->request.method.len ? engine_carry_out(host, &c->request, &out) : 101;
	host->engine.alone = host->engine.is_overdue = 0;
	if (c->pieces && status < 300) {
		say_pieces(host, c, buf_slice(&out));
		buf_reset(&out);
	}
	if (host->engine.awaited && !c->awaited) {
		c->awaited = host->engine.awaited;
		sim_at_host(host, 1, host->engine.await_us, stop_waiting_call, NULL)->id = c->key;
	} else if (c->hijacks && status == 101) {
		c->streaming = 1;
	} else if (is_log(c) && status == 200 &&
		   (!sim->scenario ||
		    strstr(arena_str(&sim->data, c->request.target), "follow=1"))) {
		if (!sim->scenario)
			sim_at_host(host, 1, sim_between(sim, 1 * MS, 20 * SECOND), end_log_call,
				    NULL)->id = c->key;
		c->streaming = 1;
	} else {
		say_end(host, c, c->awaited && status == 304 ? 204 : status, buf_slice(&out), NULL);
		call_free(host, c);
	}
	buf_done(&out);
}

static void stop_waiting_call(struct sim *sim, struct happening *h)
{
	char key[8];
	struct ecall *c = map_get(&h->host->engine.calls, sim_key(h->id, key));

	(void)sim;
	if (c)
		answer_call(h->host, c);
}

/* Returns 1 if the call is a stop, and its container has ended and started since. Docker sends the
 * signal at once, and waits only for that run's end. */
static int is_stop_of_past_run(struct host *host, const struct ecall *c)
{
	struct sim *sim = host->sim;

	for (const struct container *o = host->engine.containers; o; o = o->next) {
		if (o->state == RUNNING && o->ended_us > c->asked_us &&
		    slice_has_prefix(c->request.target,
				     arena_printf(&sim->data, "/containers/%s/stop", o->id)))
			return 1;
	}
	return 0;
}

static void call_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	char key[8];
	struct ecall *c = map_get(&host->engine.calls, sim_key(h->id, key));

	if (!c)
		return;
	if (c->life != host->life && sim_fault(sim, OPT_CRASH, 100)) {
		struct happening *again = sim_at_host(host, 1, sim_between(sim, 1 * MS, 2 * SECOND),
						 call_due, NULL);

		again->id = c->key;
		sim_at_host(host, 1, sim_between(sim, 1 * MS, 2 * SECOND), call_due,
			    NULL)->id = c->key;
		return;
	}
	sim->marks[MARK_LATE] += c->life != host->life;
	if (c->cancelled && (rng_chance(&sim->rng, 1, 2) || is_stop_of_past_run(host, c))) {
		call_free(host, c);
	} else if (is_events(c)) {
		open_events(host, c);
	} else if (sim_fault(sim, OPT_ERROR, 10000) ||
		   (host->engine.hides_images && slice_is(c->request.method, "GET") &&
		    slice_has_prefix(c->request.target, "/images/"))) {
		for (struct container *o = host->engine.containers; o; o = o->next) {
			/* A late call of the last daemon may start it all the same. */
			o->disowned |= slice_is(c->request.target, arena_printf(
				&sim->data, "/containers/%s/start", o->id));
		}
		sim->marks[MARK_ERROR]++;
		witness_mishap(host);
		say_end(host, c, 500, SLICE("{\"message\":\"the engine stumbled\"}"), NULL);
		call_free(host, c);
	} else {
		answer_call(host, c);
	}
}

static void call_timed_out(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	char key[8];
	struct ecall *c = map_get(&host->engine.calls, sim_key(h->id, key));

	(void)sim;
	if (c)
		break_call(host, c, timeout_text);
}

void engine_call_sim(struct host *host, const struct effect_engine_call *x)
{
	struct sim *sim = host->sim;
	struct engine *e = &host->engine;
	struct ecall *c = mem_new(sizeof(*c));
	char key[8];

	c->id = x->id;
	c->asked_us = sim->now_us;
	c->life = host->life;
	c->key = (uint64_t)host->life << 32 | x->id;
	c->pieces = x->pieces;
	c->hijacks = x->hijacks;
	c->request = (struct call_seen){
		copy_of(x->method), copy_of(x->target), copy_of(x->body),
	};
	map_set(&e->calls, sim_key(c->key, key), c);
	if (e->away) {
		break_call(host, c, "connection refused");
	} else if (e->takes_no_calls || (e->ignores_changes && !slice_is(x->method, "GET") &&
					 slice_has_prefix(x->target, "/containers/"))) {
		c->hangs = 1;
		if (x->timeout_ms)
			sim_at_host(host, 1, x->timeout_ms * MS, call_timed_out, NULL)->id = c->key;
	} else if (x->timeout_ms && x->timeout_ms < 300000 && sim_fault(sim, OPT_HANG, 10000)) {
		struct buf nobody;

		sim->marks[MARK_HANG]++;
		c->hangs = 1;
		buf_init(&nobody, (size_t)4 << 20);
		if (rng_chance(&sim->rng, 1, 2))
			carry_out_alone(host, c, &nobody);
		buf_done(&nobody);
		sim_at_host(host, 1, x->timeout_ms * MS, call_timed_out, NULL)->id = c->key;
	} else {
		sim_at_host(host, 1, draw_latency(host, &c->request), call_due, NULL)->id = c->key;
	}
}

void engine_cancel_sim(struct host *host, uint64_t id)
{
	char key[8];
	uint64_t number = (uint64_t)host->life << 32 | id;
	struct ecall *c = map_get(&host->engine.calls, sim_key(number, key));

	if (!c)
		return;
	if (host->engine.events_call == number)
		host->engine.events_call = 0;
	c->cancelled = 1;
	if (is_log(c))
		scenario_event(host->sim, "%s stops reading a log", host->name);
	if (c->hijacks)
		scenario_event(host->sim, "%s disconnects from a command", host->name);
	if (c->streaming)
		call_free(host, c);
}

/* The command repeats its input, like `cat` with a terminal. */
void engine_flow_sim(struct host *host, const struct effect_engine_flow *x)
{
	char key[8];
	struct ecall *c = map_get(&host->engine.calls,
				  sim_key((uint64_t)host->life << 32 | x->id, key));
	struct event written = { .kind = EVENT_ENGINE_DATA, .engine_data.id = x->id };

	if (!c)
		return;
	if (x->input.len) {
		host_deliver(host, 0, WORKER, &written);
		say_pieces(host, c, x->input);
	}
	if (x->closes) {
		say_end(host, c, 101, (struct slice){ NULL, 0 }, NULL);
		call_free(host, c);
	}
}

static int changes_something(const struct ecall *c)
{
	return !c->hangs && !c->streaming && !slice_is(c->request.method, "GET");
}

/* The process no longer waits for its calls. The engine carries out some of them. */
static void abandon_calls(struct host *host, uint64_t late)
{
	struct sim *sim = host->sim;
	struct map_entry *next;
	struct buf nobody;

	buf_init(&nobody, (size_t)4 << 20);
	for (struct map_entry *m = map_first(&host->engine.calls); m; m = next) {
		struct ecall *c = m->value;

		next = map_next(m);
		if (c->cancelled)
			continue;
		c->cancelled = 1;
		if (changes_something(c) && rng_chance(&sim->rng, late, 3))
			continue;
		if (changes_something(c) && rng_chance(&sim->rng, 1, 2))
			carry_out_alone(host, c, &nobody);
		call_free(host, c);
	}
	buf_done(&nobody);
}

void engine_crash(struct host *host)
{
	host->engine.events_call = 0;
	abandon_calls(host, 1);
}

/* ---- outages and restarts ---------------------------------------------------- */

static void break_hanging_calls(struct host *host)
{
	for (struct map_entry *e = map_first(&host->engine.calls), *next; e; e = next) {
		struct ecall *c = e->value;

		next = map_next(e);
		if (c->hangs && !c->cancelled)
			break_call(host, c, "connection reset");
	}
}

void engine_return(struct host *host)
{
	struct sim *sim = host->sim;

	host->engine.ignores_changes = host->engine.takes_no_calls = 0;
	break_hanging_calls(host);
	if (host->engine.away) {
		sim_trace(sim, "engine: is back");
		check_engine_back(host);
		if (host->engine.was_cold)
			host->engine.since_ns = (uint64_t)host_wall_ns(host);
	}
	host->engine.away = 0;
}

static void engine_back(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;

	(void)sim;
	engine_return(host);
}

void engine_leave(struct host *host, uint64_t for_us, int cold)
{
	struct sim *sim = host->sim;
	struct engine *e = &host->engine;

	sim_trace(sim, "engine: goes away, %s", cold ? "cold" : "containers live");
	sim->marks[MARK_AWAY]++;
	witness_mishap(host);
	sim->marks[cold ? MARK_COLD : MARK_LIVE]++;
	e->was_cold = cold || (e->away && e->was_cold);
	e->gets_live_restore = 0;
	e->away = 1;
	e->told_us = 0;
	e->events_call = 0;
	forget_past(e);
	for (struct map_entry *m = map_first(&e->calls); m; m = map_next(m)) {
		struct ecall *c = m->value;

		say_end(host, c, 0, (struct slice){ NULL, 0 }, "connection reset by peer");
	}
	abandon_calls(host, 0);
	while (map_first(&e->calls))	/* calls whose callers no longer wait */
		call_free(host, map_first(&e->calls)->value);
	for (struct container *c = e->containers; c && cold; c = c->next) {
		if (c->state == RUNNING)	/* by SIGTERM, or by a power cut */
			engine_ended(host, c, host->up ? 0 : 255);
	}
	sim_at_host(host, 1, for_us, engine_back, NULL);
}

void engine_processes(struct host *host, struct slice lines)
{
	struct event ev = { .kind = EVENT_PROCESSES };
	struct buf living;

	buf_init(&living, lines.len + 1);
	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n'), rest = line;
		const struct container *c;
		uint64_t pid = 0;

		(void)slice_cut(&rest, ' ');
		(void)slice_to_u64(slice_cut(&rest, ' '), UINT64_MAX, &pid);
		c = engine_find(host, rest);
		if (c && c->state == RUNNING && pid == shares_pid(c))
			buf_printf(&living, "%.*s\n", SLICE_ARGS(line));
	}
	ev.processes.living = buf_slice(&living);
	host_deliver(host, 0, WORKER, &ev);
	buf_done(&living);
}

int engine_withholds(const struct host *host, const char *id)
{
	for (struct map_entry *m = map_first(&host->engine.calls); m; m = map_next(m)) {
		const struct ecall *call = m->value;

		if (call->hangs && !call->cancelled &&
		    strstr(arena_str(&host->sim->data, call->request.target), id))
			return 1;
	}
	return 0;
}

int engine_quiet(const struct host *host)
{
	for (struct map_entry *m = map_first(&host->engine.calls); m; m = map_next(m)) {
		const struct ecall *c = m->value;

		if (!c->streaming)
			return 0;
	}
	return 1;
}

/* ---- containers ---------------------------------------------------------------- */

static struct container *by_serial(struct host *host, uint64_t serial)
{
	struct container *c = host->engine.containers;

	while (c && c->serial != serial)
		c = c->next;
	return c;
}

static void container_dies(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	static const int codes[] = { 0, 1, 1, 137 };
	struct container *c = by_serial(host, h->id);

	if (!c || c->state != RUNNING || !sim->faults)
		return;
	sim->marks[MARK_DEATH]++;
	engine_ended(host, c, codes[rng_below(&sim->rng, 4)]);
}

static void container_ends(struct sim *sim, struct happening *h)
{
	struct container *c = by_serial(h->host, h->id);
	const struct scenario_image *end = c ? scenario_end_of(sim, c->image) : NULL;

	if (c && c->state == RUNNING && (end || !sim->scenario))
		engine_ended(h->host, c, end ? end->exit_code : 0);
	else if (c && c->state == RUNNING && bucket_is_unreadable(h->host, c))
		engine_ended(h->host, c, 1);
}

static void gets_well(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct container *c = by_serial(host, h->id);

	(void)sim;
	if (!c || c->state != RUNNING || c->health == UNHEALTHY)
		return;
	c->health = HEALTHY;
	engine_event(host, c, "health_status: healthy");
}

static void recovers_in_place(struct sim *sim, struct happening *h)
{
	struct container *c = by_serial(h->host, h->id);
	const struct task *t = c ? state_task(&sim->checks.shadow, c->task) : NULL;

	if (!t || !in_place_is_set(&t->spec))
		return;
	c->health = STARTING;
	gets_well(sim, h);
}

static void gets_ill(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct container *c = by_serial(host, h->id);

	if (!c || c->state != RUNNING || (!sim->faults && !sim->scenario))
		return;
	sim->marks[MARK_UNHEALTHY]++;
	c->health = UNHEALTHY;
	engine_event(host, c, "health_status: unhealthy");
	if (!sim->scenario)
		sim_at_host(host, 1, 20 * SECOND, recovers_in_place, NULL)->id = c->serial;
}

static uint64_t some_time(struct host *host)
{
	struct sim *sim = host->sim;

	return rng_chance(&sim->rng, 1, 3) ? sim_between(sim, 1 * MS, 500 * MS)
					   : sim_between(sim, 100 * MS, 90 * SECOND);
}

void engine_started(struct host *host, struct container *c)
{
	struct sim *sim = host->sim;
	const struct scenario_image *end = scenario_end_of(sim, c->image);

	contents_started(host, c);
	c->state = RUNNING;
	c->restarts += c->starts > 0;
	c->starts++;
	c->told_us = 0;
	volume_users_slow_down(sim, c);
	c->started_us = sim->now_us;
	c->exit_code = 0;
	c->started_ns = (uint64_t)host_wall_ns(host);
	if (sim_fault(sim, OPT_DEATH, 10000))
		sim_at_host(host, 1, some_time(host), container_dies, NULL)->id = c->serial;
	if (check_tasks_is_of(c, SERVICE_JOB) ||
	    (sim->plan.has_projects && project_users_is_job(c)))
		sim_at_host(host, 1, sim_between(sim, 1 * MS, 5 * SECOND), container_ends,
			    NULL)->id = c->serial;
	if (end)
		sim_at_host(host, 1, end->after_us, container_ends, NULL)->id = c->serial;
	if (bucket_is_unreadable(host, c))
		sim_at_host(host, 1, 40 * MS, container_ends, NULL)->id = c->serial;
	const int is_ill = programs_start(host, c);

	if (c->health == NO_CHECK)
		return;
	c->health = STARTING;
	if (is_ill || (sim->scenario && slice_is(slice_of(sim->scenario->ill_image), c->image))) {
		sim_at_host(host, 1, 3 * SECOND, gets_ill, NULL)->id = c->serial;
		return;
	}
	if (programs_is_relapsing(c))
		return;
	sim_at_host(host, 1,
		    programs_is_seldom_checked(c) ? 30 * SECOND :
		    programs_is_slow(c) ? 20 * SECOND : sim_between(sim, 50 * MS, 4 * SECOND),
		    gets_well, NULL)->id = c->serial;
	if (sim_fault(sim, OPT_UNHEALTHY, 10000))
		sim_at_host(host, 1, some_time(host), gets_ill, NULL)->id = c->serial;
}

void engine_ended(struct host *host, struct container *c, int code)
{
	c->state = EXITED;
	c->is_paused = 0;
	c->exit_code = code;
	c->ended_us = host->sim->now_us;
	c->ended_ns = (uint64_t)host_wall_ns(host);
	engine_event(host, c, "die");
	for (struct map_entry *m = map_first(&host->engine.calls); m; m = map_next(m)) {
		const struct ecall *call = m->value;

		if (call->awaited == c->serial)
			sim_at_host(host, 1, 0, stop_waiting_call, NULL)->id = call->key;
	}
}

void engine_free(struct host *host, struct container *c)
{
	struct container **link = &host->engine.containers;

	while (*link != c)
		link = &(*link)->next;
	*link = c->next;
	mem_free(c);
}

void engine_remove_by_hand(struct host *host)
{
	struct sim *sim = host->sim;
	struct container *c = host->engine.containers;
	uint64_t n = 0;

	for (; c; c = c->next)
		n++;
	if (n == 0 || host->engine.away)
		return;
	n = rng_below(&sim->rng, n);
	for (c = host->engine.containers; n > 0; n--)
		c = c->next;
	sim->marks[MARK_BY_HAND]++;
	if (c->state == RUNNING)
		engine_ended(host, c, 137);
	engine_event(host, c, "destroy");
	engine_free(host, c);
}

struct container *engine_find(struct host *host, struct slice key)
{
	struct container *c = host->engine.containers;

	while (c && !slice_is(key, c->id) && !slice_is(key, c->name))
		c = c->next;
	return c;
}

struct bridge_net *engine_network(struct host *host, const char *name)
{
	struct bridge_net *n = host->engine.networks;

	while (n && strcmp(n->name, name) != 0)
		n = n->next;
	return n;
}
