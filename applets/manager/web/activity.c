/* What the web page asks for beside its view: the tasks' usage and the swarm's recent changes. See
 * private.h.
 *
 * Easy to get wrong: looking at a service must not change how it scales. The autoscaler uses every
 * usage report, so the page requests no further measurements of a service that scales by usage. */
#include "applets/manager/web/private.h"
#include <string.h>
#include "base/mem.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/settings.h"

enum {
	USAGE_PAUSE_MS = 2000, /* between two measurements of a task, however many pages ask */
	USAGE_LIST_PAUSE_MS = 8000, /* longer, because a list of services may stay open all day */
	USAGE_OLD_MS = 40000, /* older figures are dropped; the autoscaler measures more often */
	USAGE_TASKS_MAX = 200, /* per service; each needs a message to a node and an engine call */
	USAGE_SERVICES_MAX = 100, /* per request: the rows of two screens */
	USAGE_ALL_TASKS_MAX = 1000, /* per request: their messages fit into one step */
};

struct watched_task {
	uint64_t asked_ms, at_ms; /* at_ms: the time of the last report, or 0 */
	int64_t started_at; /* when its container started, if that restarts in place */
	int64_t cpu_ns, memory_bytes;
	int64_t cpu_thousandths; /* of one CPU, between the last two reports; or -1 */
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

/* The answer to one request. */
struct usage_answer {
	struct body body;
	uint64_t pause_ms;
	uint32_t task_count;
};

/* Asks the task's node to measure its usage, at most once in pause_ms. The CPU share needs two
 * measurements, so the second one is requested sooner. */
static void ask_for_usage(struct call *c, const struct task *t, struct watched_task *u,
			  uint64_t pause_ms)
{
	const struct api_context *context = c->turn;
	const char *id = t->meta.id;

	if (u->cpu_thousandths < 0)
		pause_ms = USAGE_PAUSE_MS;
	if (!context->dispatch || (u->asked_ms && context->now_ms - u->asked_ms < pause_ms))
		return;
	struct address session = assignments_session(context->dispatch, t->node_id);

	u->asked_ms = context->now_ms;
	if (session.id && effects_room(context->fx) > EFFECTS_MAX / 4)
		order_node(context->fx, session, &(struct session_order){ .measure = { &id, 1 } });
}

static void write_usage(struct call *c, struct usage_answer *answer, const struct task *t,
			bool may_ask)
{
	struct map *usages = &c->api->monitor->usages;
	struct watched_task *u = map_get(usages, slice_of(t->meta.id));
	const int64_t started_at = t->status.run ? t->status.run->started_at : 0;
	struct json_writer *w = &answer->body.w;

	if (!u) {
		u = mem_new(sizeof(*u));
		map_set(usages, slice_of(t->meta.id), u);
	}
	/* A container that restarts in place keeps its task, but not its figures. */
	if (!u->at_ms || u->started_at != started_at)
		*u = (struct watched_task){ .asked_ms = u->asked_ms,
					    .started_at = started_at,
					    .cpu_thousandths = -1 };
	if (may_ask)
		ask_for_usage(c, t, u, answer->pause_ms);
	if (!u->at_ms || c->turn->now_ms - u->at_ms >= USAGE_OLD_MS)
		return;
	json_put_object(w, t->meta.id);
	json_put_i64(w, "memory", u->memory_bytes);
	if (u->cpu_thousandths >= 0)
		json_put_i64(w, "cpu", u->cpu_thousandths);
	json_close_object(w);
}

static bool has_program(const struct task *t)
{
	if (!task_is_active(t))
		return false;
	return t->status.run ? container_state_is_up(t) : t->status.state == TASK_RUNNING;
}

static void write_service_usage(struct call *c, struct usage_answer *answer,
				const struct service *s)
{
	const struct scale_range range = settings_of_service(&s->spec).autoscale;
	const bool is_measured =
		range.max && (range.target[METRIC_CPU] || range.target[METRIC_MEMORY]);
	const uint32_t end = answer->task_count + USAGE_TASKS_MAX;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (answer->task_count == end || answer->task_count == USAGE_ALL_TASKS_MAX)
			return;
		if (!has_program(t))
			continue;
		write_usage(c, answer, t, !is_measured);
		answer->task_count++;
	}
}

static bool is_service_gone(const struct state *state, const char *ref)
{
	return !state_service(state, ref) && !state_find_name(state, OBJECT_SERVICE, ref);
}

enum api_outcome activity_usage(struct call *c)
{
	const bool is_list = strchr(c->ref, ',') != nullptr;
	const struct service *services[USAGE_SERVICES_MAX];
	struct usage_answer answer = { .pause_ms = is_list ? USAGE_LIST_PAUSE_MS : USAGE_PAUSE_MS };
	struct slice rest = slice_of(c->ref);
	uint32_t count = 0;

	for (uint32_t asked = 0; rest.len; asked++) {
		if (asked == USAGE_SERVICES_MAX)
			return fail(c, 400, "ask for at most %d services", USAGE_SERVICES_MAX);
		c->ref = arena_str(c->turn->arena, slice_cut(&rest, ','));
		if (is_list && is_service_gone(c->turn->state, c->ref))
			continue; /* a removed service must not fail the whole list */
		services[count] = find_object(c, OBJECT_SERVICE);
		if (!services[count])
			return API_REPLIED;
		count++;
	}
	body_begin(&answer.body);
	json_open_object(&answer.body.w);
	for (uint32_t i = 0; i < count; i++)
		write_service_usage(c, &answer, services[i]);
	json_close_object(&answer.body.w);
	return body_send(c, 200, &answer.body);
}

enum api_outcome activity_changes(struct call *c)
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
