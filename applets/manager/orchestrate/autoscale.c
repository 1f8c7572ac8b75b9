/*
 * Scales services by what their tasks use. Implements the autoscaler of orchestrator.h.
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
#include "applets/manager/orchestrate/service_pass.h"
#include <string.h>
#include "base/mem.h"
#include "codec/json.h"
#include "model/session.h"

#define PERIOD_NS (15 * SECOND_NS)
#define WARM_UP_NS (30 * SECOND_NS)	/* a new task's start does not count */
#define CPU_NS SECOND_NS		/* a whole CPU: the limit of a task without one */

enum { CALM_PERIODS = 20, PERCENT = 100, PERCENT_MAX = 100000 };

enum metric { METRIC_CPU, METRIC_MEMORY, METRICS };
static const char *const metric_names[] = { "cpu", "memory" };

struct task_usage {
	int64_t at_ns, cpu_ns;		/* the last sample */
	int64_t used[METRICS];		/* CPU time per second, in ns; bytes */
	int rated;			/* used[METRIC_CPU] is known: there were two samples */
};

struct scaled_service {
	uint64_t wanted[CALM_PERIODS];	/* of the last periods; 0 = not known */
	uint32_t next;
};

/* ---- the range: "2-10:cpu=60,memory=80" ---- */

struct scale_range {
	uint64_t min, max;
	uint64_t target[METRICS];	/* percent of the task's limit; 0 = does not matter */
};

static int parse_target(struct slice text, struct scale_range *r)
{
	struct slice value = text, name = slice_cut(&value, '=');

	for (int i = 0; i < METRICS; i++) {
		if (slice_is(name, metric_names[i]))
			return slice_to_u64(value, 1000, &r->target[i]) < 0 || !r->target[i] ?
				ERR_INVALID : 0;
	}
	return ERR_INVALID;
}

static int parse_scale_range(struct slice text, struct scale_range *r)
{
	struct slice targets = text, max = slice_cut(&targets, ':'), min = slice_cut(&max, '-');

	*r = (struct scale_range){ 0 };
	if (slice_to_u64(min, REPLICAS_MAX, &r->min) < 0 || r->min == 0 ||
	    slice_to_u64(max, REPLICAS_MAX, &r->max) < 0 || r->max < r->min)
		return ERR_INVALID;
	do {
		if (parse_target(slice_cut(&targets, ','), r) < 0)
			return ERR_INVALID;
	} while (targets.data);
	return 0;
}

int autoscale_check(const struct service_spec *spec, struct errmsg *msg)
{
	const char *text = labels_get(&spec->labels, AUTOSCALE_LABEL);
	const struct resources *resources = spec->task_template.resources;
	struct scale_range range;

	if (!text)
		return 0;
	if (parse_scale_range(slice_of(text), &range) < 0)
		return errmsg_set(msg, ERR_INVALID, "autoscale: \"%.64s\" is not "
				  "MIN-MAX:cpu=PERCENT or MIN-MAX:memory=PERCENT, such as "
				  "\"2-10:cpu=60\" (at most %d)", text, REPLICAS_MAX);
	if (!spec->mode.replicated)
		return errmsg_set(msg, ERR_INVALID, "autoscale: only a replicated service can be "
				  "scaled");
	if (range.target[METRIC_MEMORY] &&
	    !(resources && resources->limits && resources->limits->memory_bytes))
		return errmsg_set(msg, ERR_INVALID, "autoscale: a target for memory is in percent "
				  "of the limit: the service needs one (--limit-memory)");
	return 0;
}

uint64_t autoscale_limit(const struct service_spec *spec, uint64_t replicas)
{
	struct scale_range range;
	const char *text = labels_get(&spec->labels, AUTOSCALE_LABEL);

	if (!text || parse_scale_range(slice_of(text), &range) < 0)
		return replicas;
	return replicas < range.min ? range.min : replicas > range.max ? range.max : replicas;
}

/* ---- measurements ---- */

void autoscaler_init(struct autoscaler *a)
{
	*a = (struct autoscaler){ .services_changed = 1 };
	map_init(&a->tasks);
	map_init(&a->services);
}

static void free_values(struct map *m)
{
	for (struct map_entry *e = map_first(m); e; e = map_next(e))
		mem_free(e->value);
	map_done(m);
}

void autoscaler_done(struct autoscaler *a)
{
	free_values(&a->tasks);
	free_values(&a->services);
}

void autoscaler_note(struct autoscaler *a, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE)
		a->services_changed = 1;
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
	uint64_t percent;	/* of all measured tasks */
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
		int64_t percent;

		if (!task_is_active(t))
			continue;
		if (!u || !u->rated || now - u->at_ns > 2 * PERIOD_NS ||
		    now - t->running_at < WARM_UP_NS || limit <= 0) {
			sum.missing++;
			continue;
		}
		percent = u->used[metric] / (limit / PERCENT + 1);
		sum.percent += (uint64_t)(percent < PERCENT_MAX ? percent : PERCENT_MAX);
		sum.measured++;
	}
	return sum;
}

/* Returns how many replicas would use the target on average, now that there are n. */
static uint64_t wanted_by(const struct scale_sum *sum, uint64_t target, uint64_t n)
{
	uint64_t all = sum->measured + sum->missing, percent = sum->percent;
	int grows = percent > sum->measured * target;

	if (sum->measured == 0)
		return n;
	if (!grows)
		percent += sum->missing * target;
	if (percent * 10 <= all * target * 11 && percent * 10 >= all * target * 9)
		return n;
	if (grows != (percent > all * target))
		return n;	/* the tasks without a measurement decide: wait for it */
	return (percent * n + all * target - 1) / (all * target);
}

static uint64_t choose_replicas(struct autoscaler *a, const struct pass *turn,
				const struct service *s, const struct scale_range *range)
{
	struct scaled_service *past = map_get(&a->services, slice_of(s->meta.id));
	uint64_t n = *s->spec.mode.replicated->replicas, wanted = 0;
	uint64_t highest = n * 2 > n + 4 ? n * 2 : n + 4;

	for (int i = 0; i < METRICS; i++) {
		struct scale_sum sum = sum_usage(a, turn, s, i);
		uint64_t by = range->target[i] ? wanted_by(&sum, range->target[i], n) : 0;

		wanted = by > wanted ? by : wanted;
	}
	past->wanted[past->next++ % CALM_PERIODS] = wanted;
	for (int i = 0; i < CALM_PERIODS && wanted < n; i++) {
		uint64_t before = past->wanted[i] ? past->wanted[i] : n;

		wanted = before > wanted ? before : wanted;
		wanted = wanted > n ? n : wanted;
	}
	wanted = wanted > highest ? highest : wanted;
	return autoscale_limit(&s->spec, wanted ? wanted : 1);
}

static void scale_service(struct autoscaler *a, struct pass *turn, const struct service *s)
{
	struct replicated_mode mode;
	struct service changed = *s;
	struct scale_range range;
	uint64_t wanted;

	if (parse_scale_range(slice_of(labels_get(&s->spec.labels, AUTOSCALE_LABEL)), &range) < 0 ||
	    txn_touches(turn->txn, OBJECT_SERVICE, s->meta.id) || !txn_has_room(turn->txn, 1))
		return;
	wanted = choose_replicas(a, turn, s, &range);
	if (wanted == *s->spec.mode.replicated->replicas)
		return;
	effects_log(turn->fx, LOG_INFO, "autoscale: service %s has %llu replicas, and gets %llu",
		    s->spec.name, (unsigned long long)*s->spec.mode.replicated->replicas,
		    (unsigned long long)wanted);
	mode.replicas = &wanted;
	changed.spec.mode.replicated = &mode;
	txn_put(turn->txn, OBJECT_SERVICE, &changed);
}

/* Lists the services with the label; those that were listed before keep their past. */
static void find_services(struct autoscaler *a, const struct state *s)
{
	struct map old = a->services;

	a->services_changed = 0;
	map_init(&a->services);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		struct scaled_service *past;

		if (!labels_get(&service->spec.labels, AUTOSCALE_LABEL) ||
		    !service->spec.mode.replicated)
			continue;
		past = map_remove(&old, e->key);
		if (!past) {
			past = mem_new(sizeof(*past));
			*past = (struct scaled_service){ 0 };
		}
		map_set(&a->services, e->key, past);
	}
	free_values(&old);
}

/* ---- orders to measure ---- */

static void send_measure(const struct assignments *sessions, const char *node_id,
			 const struct strings *tasks, struct pass *turn)
{
	struct address to = assignments_session(sessions, node_id);
	const struct session_order order = { .measure = *tasks };
	struct json_writer w;
	struct buf text;

	if (!to.id)
		return;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_order_table, MODEL_STORE, &order);
	effects_send(turn->fx, to, buf_slice(&text));
	buf_done(&text);
}

/* Asks each node for the usage of its tasks. */
static void order_measurements(struct autoscaler *a, const struct assignments *sessions,
			       struct pass *turn)
{
	struct map nodes;

	map_init(&nodes);
	for (struct map_entry *e = map_first(&a->services); e; e = map_next(e)) {
		struct state_tasks it;

		for (const struct task *t = state_service_tasks(turn->state, e->key.data, &it); t;
		     t = state_tasks_next(&it)) {
			struct strings *list;

			if (t->status.state != TASK_RUNNING || !task_is_active(t))
				continue;
			list = map_get(&nodes, slice_of(t->node_id));
			if (!list) {
				list = arena_new(turn->arena, sizeof(*list));
				map_set(&nodes, slice_of(t->node_id), list);
			}
			list->items = arena_grow(turn->arena, list->items, list->count,
						 sizeof(char *));
			list->items[list->count++] = t->meta.id;
		}
	}
	for (struct map_entry *e = map_first(&nodes); e; e = map_next(e))
		send_measure(sessions, e->key.data, e->value, turn);
	map_done(&nodes);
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
		order_measurements(a, sessions, turn);
		a->next_ns = turn->wall_ns + PERIOD_NS;
	}
	if (turn->next_ns == 0 || a->next_ns < turn->next_ns)
		turn->next_ns = a->next_ns;
}
