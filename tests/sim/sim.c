/* Simulated time, and the phases of a run. Implements the sim.c part of sim.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "backups.h"
#include "check_health.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "project_users.h"
#include "scenario.h"
#include "transfers.h"
#include "versions.h"
#include "volume_users.h"
#include "shares.h"
#include "stops.h"
#include "witness.h"

enum {
	STEPS_MAX = 200000,	/* in one run: more steps mean an endless loop */
	STEPS_NOW_MAX = 20000,	/* at the same simulated time */
	/* A leaving node waits a minute for an engine that does not answer. */
	LEAVE_US = 70 * SECOND,
};

/* ---- messages ------------------------------------------------------------------ */

void sim_trace(struct sim *sim, const char *format, ...)
{
	char *line;
	va_list args;
	int n;

	if (!sim->tracing)
		return;
	line = sim->lines[sim->line_count++ % SIM_TRACE_LINES];
	n = snprintf(line, SIM_TRACE_WIDTH, "%10.3f ", (double)sim->now_us / 1e6);

	va_start(args, format);
	if (sim->trace) {
		printf("%.*s", n, line);
		vprintf(format, args);
		putchar('\n');
	} else {
		vsnprintf(line + n, (size_t)(SIM_TRACE_WIDTH - n), format, args);
	}
	va_end(args);
}

int sim_hears_only_judge;

void sim_fail(struct sim *sim, const char *format, ...)
{
	va_list args;

	if (sim->failed || sim_hears_only_judge)
		return;
	sim->failed = 1;
	va_start(args, format);
	vsnprintf(sim->why, sizeof(sim->why), format, args);
	va_end(args);
}

void sim_convict(struct sim *sim, const char *verdict)
{
	if (!sim->failed)
		snprintf(sim->why, sizeof(sim->why), "%s", verdict);
	sim->failed = 1;
}

/* ---- time ---------------------------------------------------------------------- */

static int is_before(const struct happening *a, const struct happening *b)
{
	return a->at_us != b->at_us ? a->at_us < b->at_us : a->sequence < b->sequence;
}

static void heap_push(struct sim *sim, struct happening *h)
{
	size_t i = sim->heap_count++;

	if (i == sim->heap_capacity) {
		sim->heap_capacity = i ? 2 * i : 256;
		sim->heap = mem_resize(sim->heap, sim->heap_capacity * sizeof(struct happening *));
	}
	for (; i > 0 && is_before(h, sim->heap[(i - 1) / 2]); i = (i - 1) / 2)
		sim->heap[i] = sim->heap[(i - 1) / 2];
	sim->heap[i] = h;
}

static struct happening *heap_pop(struct sim *sim)
{
	struct happening *top = sim->heap[0], *last = sim->heap[--sim->heap_count];
	size_t i = 0;

	for (;;) {
		size_t child = 2 * i + 1;

		if (child >= sim->heap_count)
			break;
		if (child + 1 < sim->heap_count &&
		    is_before(sim->heap[child + 1], sim->heap[child]))
			child++;
		if (is_before(last, sim->heap[child]))
			break;
		sim->heap[i] = sim->heap[child];
		i = child;
	}
	sim->heap[i] = last;
	return top;
}

struct happening *sim_at(struct sim *sim, uint64_t delay_us,
			 void (*run)(struct sim *, struct happening *), const struct event *ev)
{
	const struct event none = { .kind = EVENT_TIMER };
	const struct event *e = ev ? ev : &none;
	struct happening *h = mem_new(sizeof(*h) + event_bytes(e));

	h->at_us = sim->now_us + delay_us;
	h->sequence = ++sim->sequence;
	h->run = run;
	event_copy(&h->ev, e, h + 1);
	heap_push(sim, h);
	return h;
}

struct happening *sim_at_host(struct host *host, int any, uint64_t delay_us,
			      void (*run)(struct sim *, struct happening *),
			      const struct event *ev)
{
	struct happening *h = sim_at(host->sim, delay_us, run, ev);

	h->host = host;
	h->life = any ? 0 : host->life;
	return h;
}

static void run_again(struct sim *sim, struct happening *h)
{
	h->kept = 0;
	h->at_us = sim->now_us;
	h->sequence = ++sim->sequence;
	heap_push(sim, h);
}

static int is_of_session(const struct happening *h)
{
	return h->ev.kind == EVENT_SESSION_UP || h->ev.kind == EVENT_SESSION_MESSAGE ||
	       h->ev.kind == EVENT_SESSION_DOWN;
}

static int has_same_receiver(const struct happening *h, const struct happening *waited)
{
	return waited && h->host == waited->host && h->run == waited->run;
}

/* A message of this very moment must not overtake those that have waited. */
void sim_again(struct sim *sim, struct happening *first)
{
	struct happening *due = NULL, **last = &due, *next;
	struct happening *peer = first, *session = first;

	while (session && !is_of_session(session))
		session = session->next;
	while (peer && peer->ev.kind != EVENT_PEER_UP && peer->ev.kind != EVENT_PEER_MESSAGE)
		peer = peer->next;
	while ((peer || session) && sim->heap_count && sim->heap[0]->at_us == sim->now_us) {
		*last = heap_pop(sim);
		last = &(*last)->next;
	}
	*last = NULL;
	for (struct happening *h = first; h; h = next) {
		next = h->next;
		run_again(sim, h);
	}
	for (struct happening *h = due; h; h = next) {
		next = h->next;
		if ((has_same_receiver(h, session) && is_of_session(h)) ||
		    (has_same_receiver(h, peer) &&
		     (h->ev.kind == EVENT_PEER_MESSAGE || h->ev.kind == EVENT_PEER_DOWN)))
			run_again(sim, h);
		else
			heap_push(sim, h);
	}
}

int sim_fault(struct sim *sim, enum sim_option option, uint64_t of)
{
	return sim->faults && sim->now_us >= sim->calm_us && sim->options[option] &&
	       rng_chance(&sim->rng, sim->options[option], of);
}

uint64_t sim_between(struct sim *sim, uint64_t low, uint64_t high)
{
	if (sim->scenario && !sim->scenario->draws_times)
		return low;
	return low + rng_below(&sim->rng, high - low + 1);
}

int sim_is_one_node(const struct sim *sim)
{
	return sim->plan.hosts + sim->plan.workers == 1;
}

struct slice sim_key(uint64_t id, char key[8])
{
	for (int i = 7; i >= 0; i--, id >>= 8)
		key[i] = (char)(id & 0xff);
	return (struct slice){ key, 8 };
}

/* ---- a run --------------------------------------------------------------------- */

static void draw_options(struct sim *sim)
{
	static const uint64_t most[OPTIONS] = {
#define X(name, text, max) [name] = (max),
		SIM_OPTIONS(X)
#undef X
	};

	for (int i = 0; i < OPTIONS; i++) {
		uint64_t value = sim_between(sim, 1, most[i]);

		sim->options[i] = rng_chance(&sim->rng, 1, 3) ? 0 : value;
	}
}

/* Five nodes whose users change services all the time. */
static void plan_orchestration(struct sim *sim)
{
	struct plan *p = &sim->plan;

	p->services = 1;
	p->workers = 2;
	p->user_us = 2 * SECOND;
	p->kv_us *= 50;
	p->faults_us = sim_between(sim, 20, 40) * SECOND;
	p->nemesis_us = sim_between(sim, 2, 8) * SECOND;
	p->load = rng_chance(&sim->rng, 1, 3) ? sim_between(sim, 10, 300) : 0;
}

/* Most runs are short and have only users of the key-value store: they test Raft best. */
static void draw_plan(struct sim *sim)
{
	struct plan *p = &sim->plan;
	uint64_t kind = rng_below(&sim->rng, 100);

	p->hosts = 3;
	p->spare = sim->options[OPT_MEMBERS] ? 2 : 0;
	p->workers = (int)rng_below(&sim->rng, 2);
	p->faults_us = sim_between(sim, 1500, 5000) * MS;
	p->kv_us = sim_between(sim, 4, 60) * MS;
	p->nemesis_us = sim_between(sim, 60, 800) * MS;
	p->blocking = rng_chance(&sim->rng, 1, 2);
	p->snapshot_entries = (uint32_t)sim_between(sim, 10, 60);
	p->piece_bytes = (size_t)sim_between(sim, 200, 4000);
	p->segment_bytes = UINT32_C(16384) << rng_below(&sim->rng, 5);
	p->user_us = 5 * SECOND;
	if (sim->kind == SIM_PROJECTS) {
		project_users_plan(sim);
	} else if (sim->kind == SIM_VOLUMES ||
		   (sim->kind == SIM_MIXED && kind >= 31 && kind < 41)) {
		volume_users_plan(sim);
	} else if (sim->kind == SIM_SERVICES || kind >= 98) {
		plan_orchestration(sim);
	} else if (kind < 7) {		/* one node with services */
		p->hosts = 1;
		p->spare = p->workers = 0;
		p->services = 1;
		p->kv_us = 0;
		p->faults_us = sim_between(sim, 15, 60) * SECOND;
		p->nemesis_us = sim_between(sim, 1, 5) * SECOND;
		p->snapshot_entries = 40;
	} else if (kind < 13) {		/* a swarm with services */
		p->services = 1;
		p->kv_us *= 20;
		p->faults_us = sim_between(sim, 10, 25) * SECOND;
		p->nemesis_us = sim_between(sim, 1, 4) * SECOND;
	} else if (kind < 17) {
		p->hosts = 1;
		p->spare = p->workers = 0;
	} else if (kind < 19) {		/* certificates expire */
		p->short_lives = 1;
		p->kv_us *= 20;
		p->spare = 2;
		p->faults_us = sim_between(sim, 80, 120) * SECOND;
		p->nemesis_us = sim_between(sim, 2, 8) * SECOND;
		sim->options[OPT_CLOCK] = 0;
		sim->options[OPT_AWAY_LONG] = 6;
	} else if (kind < 31) {
		p->hosts = 5;
		p->faults_us *= 2;
	}
	if (!p->short_lives)
		sim->options[OPT_AWAY_LONG] = 0;
	if (p->has_volumes)
		return;
	p->force = p->hosts > 1 && !p->services && rng_chance(&sim->rng, 1, 12);
	if (p->hosts > 1 && !p->services && rng_chance(&sim->rng, 1, 3))
		sim->options[OPT_ERROR] = sim->options[OPT_HANG] = 0;
}

static void run_next(struct sim *sim)
{
	struct happening *h = heap_pop(sim);
	uint64_t most = sim->scenario ? 20 : 1;	/* a step may be thousands of requests */

	if (h->at_us > sim->now_us)
		sim->steps_now = 0;
	sim->now_us = h->at_us;
	if (!h->life || h->life == h->host->life)
		h->run(sim, h);
	if (!h->kept)
		mem_free(h);
	if (++sim->steps_now > most * STEPS_NOW_MAX)
		sim_fail(sim, "no end of steps at one and the same time");
	if (++sim->steps > most * STEPS_MAX)
		sim_fail(sim, "more than %llu steps", (unsigned long long)most * STEPS_MAX);
}

static void run_until(struct sim *sim, uint64_t at_us)
{
	while (!sim->failed && sim->heap_count && sim->heap[0]->at_us <= at_us)
		run_next(sim);
	if (!sim->failed)
		sim->now_us = at_us;
}

static int one_leaves(const struct sim *sim)
{
	for (int i = 0; i < HOSTS; i++) {
		const struct host *host = &sim->hosts[i];

		if ((host->to_leave || host->away || host->removed_index) && !host->exited)
			return 1;
	}
	return 0;
}

/* A goal that must be reached and then hold for a while; checked at intervals. */
struct goal {
	int (*done)(struct sim *, char why[256]);
	uint64_t within_us, every_us, stays_us;
};

static void converge_to(struct sim *sim, const struct goal *goal)
{
	uint64_t begin = sim->now_us, since = 0, within = goal->within_us;
	char why[256] = "";

	while (!sim->failed) {
		if (one_leaves(sim))
			within = goal->within_us + LEAVE_US;
		run_until(sim, sim->now_us + goal->every_us);
		if (sim->failed)
			return;
		if (!goal->done(sim, why))
			since = 0;
		else if (!since)
			since = sim->now_us;
		if (since && sim->now_us - since >= goal->stays_us)
			return;
		if (sim->now_us < begin + within)
			continue;
		if (sim->plan.services || sim->plan.has_volumes)
			check_tasks_trace(sim);
		sim_fail(sim, "not so %llu s after the last fault: %s",
			 (unsigned long long)(within / SECOND), why);
	}
}

static int has_agreed(struct sim *sim, char why[256])
{
	return kv_users_served(sim, why) && check_agreed(sim, why) &&
	       versions_have_settled(sim, why);
}

static int is_resting(struct sim *sim, char why[256])
{
	volume_users_follow(sim);
	return check_converged(sim, 0, why);
}

static int has_converged(struct sim *sim, char why[256])
{
	if (clients_quiet(sim))
		clients_push(sim);
	volume_users_follow(sim);
	project_users_follow(sim);
	stops_start_forgotten(sim);
	return witness_is_settled(sim, why) && check_converged(sim, 1, why) &&
	       check_volumes_settled(sim, why) && shares_have_settled(sim, why);
}

static int has_left(struct sim *sim, char why[256])
{
	return check_left(sim, why);
}

static uint64_t containers_made(const struct sim *sim)
{
	uint64_t made = 0;

	for (int i = 0; i < HOSTS; i++)
		made += sim->hosts[i].engine.serial;
	return made;
}

/* Nodes change their roles; this must not affect any container. */
static void change_roles(struct sim *sim)
{
	static const struct goal agree = { has_agreed, 60 * (uint64_t)SECOND, 100 * MS, SECOND };
	static const struct goal all = { has_converged, 4 * (uint64_t)MINUTE, SECOND, 8 * SECOND };
	uint64_t made = containers_made(sim);

	sim_trace(sim, "==== roles change");
	admins_change_all(sim);
	converge_to(sim, &agree);
	if (sim->failed || !sim->plan.services)
		return;
	converge_to(sim, &all);
	if (containers_made(sim) != made)
		sim_fail(sim, "roles have changed, and %llu containers were replaced",
			 (unsigned long long)(containers_made(sim) - made));
}

/* No more faults from here on. */
static void phase_two(struct sim *sim)
{
	static const struct goal agree = { has_agreed, 30 * (uint64_t)SECOND, 100 * MS, 200 * MS };
	/* Rebalancing avoids a node with many failures for up to six minutes. */
	static const struct goal rest = { is_resting, 7 * (uint64_t)MINUTE, SECOND, 8 * SECOND };
	static const struct goal all = { has_converged, 4 * (uint64_t)MINUTE, SECOND, 8 * SECOND };
	static const struct goal silent = { check_health_is_silent, 2 * MINUTE, SECOND, 0 };
	/* A program counts as failing until it has run twice as long as before. */
	static const struct goal well = { check_health_is_silent, 10 * MINUTE, SECOND, 0 };
	static const struct goal gone = { has_left, 2 * (uint64_t)MINUTE, SECOND, 8 * SECOND };

	sim->faults = 0;
	sim_trace(sim, "==== no more faults");
	if (sim->plan.force)
		(void)faults_force(sim);
	faults_end(sim);
	versions_end(sim);
	volume_users_end(sim);
	converge_to(sim, &agree);
	if (sim->plan.has_projects)
		project_users_rest(sim);
	if (sim->plan.has_volumes) {
		converge_to(sim, &all);
		converge_to(sim, &well);
		if (!sim->failed)
			(sim->plan.has_projects ? project_users_drill : volume_users_drill)(sim);
		return;
	}
	if (!sim->failed && !sim->plan.services && sim->plan.hosts > 1 && sim->seed % 4 == 0)
		change_roles(sim);
	if (sim->failed || !sim->plan.services)
		return;
	converge_to(sim, &rest);
	check_health_linger(sim);
	if (sim->failed)
		return;
	sim_trace(sim, "==== what rests is pushed");
	converge_to(sim, &all);
	converge_to(sim, &silent);
	if (!sim->failed && sim->checks.scaled_to) {
		sim_pass(sim, 8 * (uint64_t)MINUTE);
		check_tasks_scaled(sim);
	}
	if (!sim->failed && sim->plan.hosts > 1)
		change_roles(sim);
	if (sim->failed || sim->plan.hosts > 1 || sim->seed % 4 == 0)
		return;
	clients_leave(sim);
	converge_to(sim, &gone);
}

void sim_run(struct sim *sim)
{
	struct host *first = &sim->hosts[0];

	rng_init(&sim->rng, sim->seed);
	draw_options(sim);
	draw_plan(sim);
	entropy_seed(rng_next(&sim->rng));
	check_init(sim);
	seen_init(sim);
	map_init(&sim->jobs);
	contents_init(sim);
	sim->faults = 1;
	sim->host_count = sim->plan.hosts + sim->plan.workers;
	for (int i = 0; i < HOSTS; i++) {
		sim->hosts[i].sim = sim;
		sim->hosts[i].used = i < sim->host_count;
		host_init(&sim->hosts[i], i);
		sim->hosts[i].identity.wanted = i < sim->plan.hosts ? ROLE_MANAGER : ROLE_WORKER;
		if (i > 0)
			nodes_set_contacts(&sim->hosts[i], &first, 1);
		host_start(&sim->hosts[i], i ? sim_between(sim, 0, 200 * MS) : 0);
	}
	witness_init(sim);
	versions_start(sim);
	clients_start(sim);
	(sim->plan.has_projects ? project_users_start : volume_users_start)(sim);
	kv_users_start(sim);
	admins_start(sim);
	faults_start(sim);
	check_health_start(sim);
	run_until(sim, sim->plan.faults_us);
	if (!sim->failed)
		phase_two(sim);
}

void sim_begin(struct sim *sim)
{
	sim->plan = (struct plan){ .hosts = HOSTS, .snapshot_entries = 1000, .piece_bytes = 4000,
				   .segment_bytes = UINT32_C(1) << 20 };
	rng_init(&sim->rng, 1);
	entropy_seed(1);
	check_init(sim);
	seen_init(sim);
	map_init(&sim->jobs);
	contents_init(sim);
	for (int i = 0; i < HOSTS; i++) {
		sim->hosts[i].sim = sim;
		host_init(&sim->hosts[i], i);
	}
	witness_init(sim);
}

void sim_pass(struct sim *sim, uint64_t us)
{
	run_until(sim, sim->now_us + us);
}

void sim_pass_one(struct sim *sim)
{
	if (!sim->failed && sim->heap_count)
		run_next(sim);
}

void sim_done(struct sim *sim)
{
	for (int i = 0; i < HOSTS; i++)
		host_done(&sim->hosts[i]);
	for (size_t i = 0; i < sim->heap_count; i++)
		mem_free(sim->heap[i]);
	mem_free(sim->heap);
	transfers_free(sim);
	witness_done(sim);
	contents_done(sim);
	backups_done(sim);
	kv_users_done(sim);
	check_done(sim);
	seen_done(sim);
	versions_done();
}
