/*
 * Scales services by what their tasks use. Implements the autoscaler of autoscale.h.
 *
 * The rules are those of Kubernetes' HorizontalPodAutoscaler (its documentation, "Algorithm
 * details" and "Default behavior"):
 *  - replicas grow in proportion to the average usage over the target; a difference of a tenth
 *    changes nothing;
 *  - tasks without a measurement count as idle when the service would grow, and as just right when
 *    it would shrink;
 *  - in one period a service grows to twice its size or by four at most;
 *  - it shrinks only to the largest number that was right in the last five minutes.
 */
#include "applets/manager/orchestrate/autoscale.h"
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include <stdio.h>
#include "applets/lib/routes/labelled.h"
#include "base/mem.h"
#include "codec/json.h"
#include "applets/lib/model/session.h"

#define PERIOD_NS (15 * SECOND_NS)
#define WARM_UP_NS (30 * SECOND_NS)	/* a new task's start does not count */
#define CPU_NS SECOND_NS		/* a whole CPU: the limit of a task without one */

enum {
	CALM_PERIODS = 20, PERCENT = 100,
	NODES_PER_PASS = 256,	/* get an order to measure: effects are limited */
	FINE = 100,		/* sums count hundredths of a percent, or of a request a second */
	USAGE_MAX = SCALE_TARGET_MAX * FINE,	/* of one task or node, so that no sum overflows */
};

struct task_usage {
	int64_t at_ns, cpu_ns;		/* the last sample */
	int64_t used[METRICS];		/* CPU time per second, in ns; bytes */
	int rated;			/* used[METRIC_CPU] is known: there were two samples */
};

/* A service's requests that enter the swarm at one node. */
struct node_traffic {
	int64_t at_ns;		/* the last sample */
	uint64_t requests;
	uint64_t rate;		/* a second, times FINE */
};

struct scaled_service {
	struct scale_range range;
	struct map traffic;		/* node id -> struct node_traffic */
	uint64_t wanted[CALM_PERIODS];	/* of the last periods; 0 = not known */
	uint32_t next;
};

/* ---- the range ---- */

int autoscale_check(const struct service_spec *spec, struct errmsg *msg)
{
	const struct scale_range range = settings_of_service(spec).autoscale;
	const struct resources *resources = spec->task_template.resources;

	if (!range.max)
		return 0;
	if (!spec->mode.replicated)
		return errmsg_set(msg, ERR_INVALID, "autoscale: only a replicated service can be "
				  "scaled");
	if (range.target[METRIC_MEMORY] &&
	    !(resources && resources->limits && resources->limits->memory_bytes))
		return errmsg_set(msg, ERR_INVALID, "autoscale: a memory target is a percentage of "
				  "the memory limit, so set one with --limit-memory");
	if (range.target[METRIC_REQUESTS] && !labelled_has_routes(spec))
		return errmsg_set(msg, ERR_INVALID, "autoscale: only the HTTP balancer counts "
				  "requests: the service needs a route (labels swarmbox.http.*)");
	return 0;
}

void autoscale_keep(struct arena *a, const struct service_spec *stored, struct service_spec *spec)
{
	uint64_t *replicas = arena_new(a, sizeof(*replicas));

	if (!settings_of_service(spec).autoscale.max || !stored->mode.replicated ||
	    !settings_of_service(stored).autoscale.max)
		return;
	*replicas = autoscale_limit(spec, *stored->mode.replicated->replicas);
	spec->mode.replicated = arena_new(a, sizeof(*spec->mode.replicated));
	spec->mode.replicated->replicas = replicas;
}

/* ---- measurements ---- */

void autoscaler_init(struct autoscaler *a)
{
	*a = (struct autoscaler){ .services_changed = 1 };
	map_init(&a->tasks);
	map_init(&a->services);
}

static void free_scaled_services(struct map *m)
{
	for (struct map_entry *e = map_first(m); e; e = map_next(e))
		map_done_with_values(&((struct scaled_service *)e->value)->traffic);
	map_done_with_values(m);
}

void autoscaler_done(struct autoscaler *a)
{
	map_done_with_values(&a->tasks);
	free_scaled_services(&a->services);
}

static int has_scale_label(const struct service *s)
{
	return s && settings_of_service(&s->spec).autoscale.max;
}

void autoscaler_note(struct autoscaler *a, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE)
		a->services_changed |= has_scale_label(change->old) ||
				       has_scale_label(change->object);
	else if (change->kind == OBJECT_TASK && change->action == CHANGE_REMOVE)
		mem_free(map_remove(&a->tasks, slice_of(change->id)));
}

void autoscaler_measured(struct autoscaler *a, const struct session_usage *now, int64_t wall_ns)
{
	struct task_usage *u = map_get(&a->tasks, slice_of(now->task_id));
	int64_t passed = u ? wall_ns - u->at_ns : 0, worked;

	if (!u) {
		u = mem_new(sizeof(*u));
		*u = (struct task_usage){ 0 };
		map_set(&a->tasks, slice_of(now->task_id), u);
	}
	if (now->cpu_ns < 0 || now->memory_bytes < 0)
		return;
	worked = now->cpu_ns - u->cpu_ns;
	u->rated = passed > 0 && worked >= 0 && worked <= INT64_MAX / 1000;
	if (u->rated)
		u->used[METRIC_CPU] = worked / (passed / MS_NS + 1) * 1000;
	u->used[METRIC_MEMORY] = now->memory_bytes;
	u->at_ns = wall_ns;
	u->cpu_ns = now->cpu_ns;
}

void autoscaler_counted(struct autoscaler *a, const char *node_id, const struct list *traffic,
			int64_t wall_ns)
{
	for (uint32_t i = 0; i < traffic->count; i++) {
		const struct session_traffic *now = LIST_AT(traffic, struct session_traffic, i);
		struct scaled_service *s = map_get(&a->services, slice_of(now->service_id));
		struct node_traffic *n = s ? map_get(&s->traffic, slice_of(node_id)) : NULL;

		if (!s || (n && wall_ns - n->at_ns < PERIOD_NS / 2))
			continue;
		if (!n) {
			n = mem_new(sizeof(*n));
			map_set(&s->traffic, slice_of(node_id), n);
		} else if (now->requests >= n->requests) {	/* else lb has restarted */
			n->rate = (now->requests - n->requests) * FINE * 1000 /
				  (uint64_t)((wall_ns - n->at_ns) / MS_NS);
		}
		n->requests = now->requests;
		n->at_ns = wall_ns;
	}
}

/* ---- decisions ---- */

static int64_t limit_of(const struct service_spec *spec, enum metric metric)
{
	const struct resources *r = spec->task_template.resources;
	const struct resource_limits *l = r ? r->limits : NULL;
	const struct resource_limits *reserved = r ? r->reservations : NULL;

	if (metric == METRIC_MEMORY)
		return l ? l->memory_bytes : 0;
	return l && l->nano_cpus ? l->nano_cpus :
	       reserved && reserved->nano_cpus ? reserved->nano_cpus : CPU_NS;
}

struct scale_sum {
	uint64_t used;		/* by all measured tasks: in the target's unit, times FINE */
	uint64_t measured, missing;
};

static struct scale_sum sum_usage(const struct autoscaler *a, const struct pass *turn,
				  const struct service *s, enum metric metric)
{
	int64_t limit = limit_of(&s->spec, metric), now = turn->wall_ns;
	struct scale_sum sum = { 0 };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct task_usage *u = map_get(&a->tasks, slice_of(t->meta.id));
		int64_t used;

		if (!task_is_active(t))
			continue;
		/* Some kernels do not count memory: the engine then reports 0. */
		if (!u || !u->rated || now - u->at_ns > 2 * PERIOD_NS ||
		    now - t->running_at < WARM_UP_NS || limit <= 0 ||
		    (metric == METRIC_MEMORY && u->used[metric] == 0)) {
			sum.missing++;
			continue;
		}
		used = u->used[metric] / (limit / (PERCENT * FINE) + 1);
		sum.used += (uint64_t)(used < USAGE_MAX ? used : USAGE_MAX);
		sum.measured++;
	}
	return sum;
}

/* Adds the rates of all nodes, and forgets the nodes that no longer report. */
static struct scale_sum sum_requests(struct scaled_service *s, int64_t now, uint64_t replicas)
{
	struct scale_sum sum = { .measured = replicas };
	struct map_entry *next;

	for (struct map_entry *e = map_first(&s->traffic); e; e = next) {
		const struct node_traffic *n = e->value;

		next = map_next(e);
		if (now - n->at_ns > PERIOD_NS * 3 / 2)
			mem_free(map_remove(&s->traffic, e->key));
		else
			sum.used += n->rate < USAGE_MAX ? n->rate : USAGE_MAX;
	}
	return sum;
}

/* Returns how many replicas would use the target on average, now that there are n. */
static uint64_t wanted_by(const struct scale_sum *sum, uint64_t target, uint64_t n)
{
	uint64_t all = sum->measured + sum->missing, used = sum->used;
	int grows = used > sum->measured * target;

	if (sum->measured == 0)
		return n;
	if (!grows)
		used += sum->missing * target;
	if (used * 10 <= all * target * 11 && used * 10 >= all * target * 9)
		return n;
	if (grows != (used > all * target))
		return n;	/* the tasks without a measurement decide: wait for it */
	return (used * n + all * target - 1) / (all * target);
}

static uint64_t choose_replicas(struct autoscaler *a, const struct pass *turn,
				const struct service *s)
{
	struct scaled_service *past = map_get(&a->services, slice_of(s->meta.id));
	const struct scale_range *range = &past->range;
	uint64_t n = *s->spec.mode.replicated->replicas, wanted = 1;
	uint64_t highest = n * 2 > n + 4 ? n * 2 : n + 4;

	for (int i = 0; i < METRICS; i++) {
		struct scale_sum sum = i == METRIC_REQUESTS ? sum_requests(past, turn->wall_ns, n) :
				       sum_usage(a, turn, s, i);
		uint64_t by = range->target[i] ? wanted_by(&sum, range->target[i] * FINE, n) : 0;

		wanted = by > wanted ? by : wanted;
	}
	past->wanted[past->next++ % CALM_PERIODS] = wanted;
	for (int i = 0; i < CALM_PERIODS && wanted < n; i++) {
		uint64_t before = past->wanted[i] ? past->wanted[i] : n;

		wanted = before > wanted ? before : wanted;
		wanted = wanted > n ? n : wanted;
	}
	wanted = wanted > highest ? highest : wanted;
	return autoscale_limit(&s->spec, wanted);
}

static void scale_service(struct autoscaler *a, struct pass *turn, const struct service *s)
{
	struct replicated_mode mode;
	struct service changed = *s;
	uint64_t wanted;

	if (txn_touches(turn->txn, OBJECT_SERVICE, s->meta.id) || !txn_has_room(turn->txn, 1))
		return;
	wanted = choose_replicas(a, turn, s);
	if (wanted == *s->spec.mode.replicated->replicas || !group_tasks_scale(turn, s, wanted))
		return;
	effects_log(turn->fx, LOG_INFO, "autoscale: scaling service %s from %llu to %llu replicas",
		    s->spec.name, (unsigned long long)*s->spec.mode.replicated->replicas,
		    (unsigned long long)wanted);
	mode.replicas = &wanted;
	changed.spec.mode.replicated = &mode;
	changed.added_wish = NULL;
	txn_put(turn->txn, OBJECT_SERVICE, &changed);
}

/* Lists the services with the label; those that were listed before keep their past. */
static void find_services(struct autoscaler *a, const struct state *s)
{
	struct map old = a->services;

	a->services_changed = a->counts_requests = 0;
	map_init(&a->services);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const struct scale_range range = settings_of_service(&service->spec).autoscale;
		struct scaled_service *past;

		if (!range.max || !service->spec.mode.replicated)
			continue;
		past = map_remove(&old, e->key);
		if (!past) {
			past = mem_new(sizeof(*past));
			map_init(&past->traffic);
		}
		past->range = range;
		a->counts_requests |= range.target[METRIC_REQUESTS] != 0;
		map_set(&a->services, e->key, past);
	}
	free_scaled_services(&old);
}

/* ---- orders to measure ---- */

static void send_measure(const struct assignments *sessions, const char *node_id,
			 const struct session_order *order, struct pass *turn)
{
	struct address to = assignments_session(sessions, node_id);
	struct json_writer w;
	struct buf text;

	if (!to.id)
		return;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_order_table, MODEL_STORE, order);
	effects_send(turn->fx, to, buf_slice(&text));
	buf_done(&text);
}

/* Returns the ids of the node's tasks whose CPU or memory matters. */
static struct strings tasks_to_measure(const struct autoscaler *a, const char *node_id,
				       struct pass *turn)
{
	struct strings ids = { 0 };
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(turn->state, node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct scaled_service *s = map_get(&a->services, slice_of(t->service_id));

		if (!s || t->status.state != TASK_RUNNING || !task_is_active(t) ||
		    !(s->range.target[METRIC_CPU] || s->range.target[METRIC_MEMORY]))
			continue;
		ids.items = arena_grow(turn->arena, ids.items, ids.count, sizeof(char *));
		ids.items[ids.count++] = t->meta.id;
	}
	return ids;
}

/* Asks the next nodes for the usage of their tasks, and for their counters of requests. */
static void order_measurements(struct autoscaler *a, const struct assignments *sessions,
			       struct pass *turn)
{
	struct map_entry *e = map_from(&turn->state->objects[OBJECT_NODE], slice_of(a->next_node));
	struct session_order order = { .count_requests = a->counts_requests };

	for (int i = 0; e && i < NODES_PER_PASS; i++, e = map_next(e)) {
		order.measure = tasks_to_measure(a, e->key.data, turn);
		if (order.measure.count || order.count_requests)
			send_measure(sessions, e->key.data, &order, turn);
	}
	snprintf(a->next_node, sizeof(a->next_node), "%s", e ? e->key.data : "");
	a->is_asking = e != NULL;
	if (e)
		turn->next_ns = turn->wall_ns;
}

void autoscaler_run(struct autoscaler *a, const struct assignments *sessions, struct pass *turn)
{
	if (a->services_changed)
		find_services(a, turn->state);
	if (a->services.count == 0)
		return;
	if (turn->wall_ns >= a->next_ns || a->next_ns > turn->wall_ns + PERIOD_NS) {
		for (struct map_entry *e = map_first(&a->services); e; e = map_next(e)) {
			const struct service *s = state_service(turn->state, e->key.data);

			if (s)
				scale_service(a, turn, s);
		}
		a->is_asking = 1;
		a->next_ns = turn->wall_ns + PERIOD_NS;
	}
	if (a->is_asking)
		order_measurements(a, sessions, turn);
	if (turn->next_ns == 0 || a->next_ns < turn->next_ns)
		turn->next_ns = a->next_ns;
}
