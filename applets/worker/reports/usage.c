/* Measures what tasks use, when the manager asks: to scale or show a service. See reports.h. */
#include "applets/worker/reports/reports.h"
#include "base/id.h"

static unsigned count_measures(const struct usage_meter *meter)
{
	unsigned count = 0;

	for (size_t i = 0; i < WORKER_CALLS_ALL; i++)
		count += meter->engine->calls[i].id && meter->engine->calls[i].kind == CALL_USAGE;
	return count;
}

static void measure_next(struct usage_meter *meter)
{
	while (meter->measured < meter->to_measure.count &&
	       count_measures(meter) < WORKER_MEASURES_MAX) {
		struct worker_task *t = task_get(
			meter->tasks, slice_of(meter->to_measure.items[meter->measured++]));
		struct docker_request request;

		if (!t || t->phase != PHASE_RUNNING || !t->container[0])
			continue;
		request = container_usage_request(meter->step->arena, t->container);
		(void)call_start(meter->engine, CALL_USAGE, t, &request, 0);
	}
}

void usage_order(struct usage_meter *meter, const struct strings *task_ids)
{
	struct arena old = meter->arena;
	struct strings rest = meter->to_measure;
	struct strings *all = &meter->to_measure;

	arena_init(&meter->arena);
	*all = (struct strings){
		arena_array(&meter->arena, task_ids->count + rest.count, sizeof(char *)), 0 };
	for (uint32_t i = meter->measured; i < rest.count; i++) {
		if (task_get(meter->tasks, slice_of(rest.items[i])) &&
		    !strings_have(task_ids, rest.items[i]))
			all->items[all->count++] = arena_str(&meter->arena,
							     slice_of(rest.items[i]));
	}
	for (uint32_t i = 0; i < task_ids->count; i++)
		all->items[all->count++] = arena_str(&meter->arena,
						     slice_of(task_ids->items[i]));
	arena_done(&old);
	meter->measured = 0;
	measure_next(meter);
}

void usage_reply(struct usage_meter *meter, const struct worker_task *t,
		 const struct event_engine_reply *ev)
{
	struct session_usage usage = { .task_id = t->id };

	if (ev->status == 200 && container_usage_read(meter->step->arena, ev->body, &usage) == 0)
		status_usage(meter->session, &(struct session_report){ .usage = &usage });
	measure_next(meter);
}

static void report_requests(const struct usage_meter *meter, struct slice lines)
{
	struct arena *a = meter->step->arena;
	struct session_traffic *all = NULL;
	uint32_t count = 0;

	while (lines.len && count < SESSION_TRAFFIC_MAX) {
		const struct json *route;
		struct slice id;
		uint64_t requests;
		uint32_t i = 0;

		if (json_parse(a, slice_cut(&lines, '\n'), &route, NULL) < 0)
			continue;
		id = json_string(json_get(route, "service"));
		if (id.len != ID_LEN || json_to_u64(json_get(route, "requests"), &requests) < 0)
			continue;
		while (i < count && !slice_is(id, all[i].service_id))
			i++;
		if (i == count) {
			all = arena_grow(a, all, count, sizeof(*all));
			all[count++].service_id = arena_str(a, id);
		}
		all[i].requests += requests;
	}
	if (count)
		status_usage(meter->session, &(struct session_report){ .traffic = { all, count } });
}

void usage_order_traffic(struct usage_meter *meter)
{
	meter->is_traffic_due = true;
	effects_add(meter->step->fx, EFFECT_TRAFFIC);
}

void usage_traffic(struct usage_meter *meter, struct slice lines)
{
	if (meter->is_traffic_due)
		report_requests(meter, lines);
	meter->is_traffic_due = false;
	route_answers_count(&meter->answers, lines);
}
