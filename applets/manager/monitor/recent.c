/* What the web page asks for beside its view: the tasks' usage and the swarm's recent changes. See
 * private.h.
 *
 * Easy to get wrong: looking at a service must not change how it scales. The autoscaler takes each
 * report, so a service that scales by usage gets no further measurements. */
#include "applets/manager/monitor/private.h"
#include "base/mem.h"
#include "model/settings.h"

enum {
	USAGE_PAUSE_MS = 2000, /* between two measurements of a task, however many pages ask */
	USAGE_OLD_MS = 40000, /* the autoscaler measures more often */
	USAGE_TASKS_MAX = 200, /* of one service; each needs an order and an engine's call */
};

struct watched_task {
	uint64_t asked_ms, at_ms; /* at_ms: of the last report; 0: none yet */
	int64_t cpu_ns, memory_bytes;
	int64_t cpu_thousandths; /* of one CPU, between the last two reports; -1: not known */
};

void monitor_usage(struct monitor *m, const struct session_usage *usage, uint64_t now_ms)
{
	struct watched_task *u = map_get(&m->usages, slice_of(usage->task_id));

	if (!u || usage->cpu_ns < 0 || usage->memory_bytes < 0)
		return;
	uint64_t passed_ms = now_ms - u->at_ms;

	u->cpu_thousandths = -1;
	if (u->at_ms && passed_ms && passed_ms < USAGE_OLD_MS && usage->cpu_ns >= u->cpu_ns)
		u->cpu_thousandths = (usage->cpu_ns - u->cpu_ns) / (int64_t)(passed_ms * 1000);
	u->at_ms = now_ms;
	u->cpu_ns = usage->cpu_ns;
	u->memory_bytes = usage->memory_bytes;
}

static void ask_for_usage(struct call *c, const struct task *t, struct watched_task *u)
{
	const struct api_context *turn = c->turn;
	const char *id = t->meta.id;

	if (!turn->dispatch || (u->asked_ms && turn->now_ms - u->asked_ms < USAGE_PAUSE_MS))
		return;
	struct address session = assignments_session(turn->dispatch, t->node_id);

	u->asked_ms = turn->now_ms;
	if (session.id && effects_room(turn->fx) > EFFECTS_MAX / 4)
		order_node(turn->fx, session, &(struct session_order){ .measure = { &id, 1 } });
}

static void write_usage(struct call *c, struct json_writer *w, const struct task *t, int may_ask)
{
	struct map *usages = &c->api->monitor->usages;
	struct watched_task *u = map_get(usages, slice_of(t->meta.id));

	if (!u) {
		u = mem_new(sizeof(*u));
		map_set(usages, slice_of(t->meta.id), u);
	}
	if (may_ask)
		ask_for_usage(c, t, u);
	if (!u->at_ms || c->turn->now_ms - u->at_ms >= USAGE_OLD_MS)
		return;
	json_put_object(w, t->meta.id);
	json_put_i64(w, "memory", u->memory_bytes);
	if (u->cpu_thousandths >= 0)
		json_put_i64(w, "cpu", u->cpu_thousandths);
	json_close_object(w);
}

enum api_outcome recent_usage(struct call *c)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);
	struct state_tasks it;
	struct body b;
	int count = 0;

	if (!s)
		return API_REPLIED;
	const struct scale_range range = settings_of_service(&s->spec).autoscale;
	int is_measured = range.max && (range.target[METRIC_CPU] || range.target[METRIC_MEMORY]);

	body_begin(&b);
	json_open_object(&b.w);
	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it);
	     t && count < USAGE_TASKS_MAX; t = state_tasks_next(&it)) {
		if (t->status.state != TASK_RUNNING || !task_is_active(t))
			continue;
		write_usage(c, &b.w, t, !is_measured);
		count++;
	}
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome recent_changes(struct call *c)
{
	struct body b;

	body_begin(&b);
	events_write_recent(&c->api->events, &c->author.stacks, &b.text);
	effects_add(c->turn->fx, EFFECT_REPLY)->reply =
		(struct effect_reply){ .to = c->from,
				       .status = 200,
				       .type = SLICE("application/x-ndjson"),
				       .body = arena_copy(&c->turn->fx->arena,
							  buf_slice(&b.text)) };
	buf_done(&b.text);
	return API_REPLIED;
}
