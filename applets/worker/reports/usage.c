/* Measures what tasks use, when the manager asks: to scale or show a service. See private.h. */
#include "applets/worker/private.h"
#include "base/id.h"

static unsigned count_measures(const struct worker *w)
{
	unsigned count = 0;

	for (size_t i = 0; i < WORKER_CALLS_ALL; i++)
		count += w->calls[i].id && w->calls[i].kind == CALL_USAGE;
	return count;
}

static void measure_next(struct worker *w)
{
	while (w->measured < w->to_measure.count && count_measures(w) < WORKER_MEASURES_MAX) {
		struct worker_task *t = task_get(w, slice_of(w->to_measure.items[w->measured++]));
		struct docker_request request;

		if (!t || t->phase != PHASE_RUNNING || !t->container[0])
			continue;
		request = container_usage_request(&w->fx->arena, t->container);
		(void)call_start(w, CALL_USAGE, t, &request, 0);
	}
}

void usage_order(struct worker *w, const struct strings *task_ids)
{
	struct arena old = w->measure_arena;
	struct strings rest = w->to_measure;
	struct strings *all = &w->to_measure;

	arena_init(&w->measure_arena);
	*all = (struct strings){
		arena_array(&w->measure_arena, task_ids->count + rest.count, sizeof(char *)), 0 };
	for (uint32_t i = w->measured; i < rest.count; i++) {
		if (task_get(w, slice_of(rest.items[i])) && !strings_have(task_ids, rest.items[i]))
			all->items[all->count++] = arena_str(&w->measure_arena,
							     slice_of(rest.items[i]));
	}
	for (uint32_t i = 0; i < task_ids->count; i++)
		all->items[all->count++] = arena_str(&w->measure_arena,
						     slice_of(task_ids->items[i]));
	arena_done(&old);
	w->measured = 0;
	measure_next(w);
}

void usage_reply(struct worker *w, const struct worker_task *t, const struct event_engine_reply *ev)
{
	struct session_usage usage = { .task_id = t->id };

	if (ev->status == 200 && container_usage_read(&w->fx->arena, ev->body, &usage) == 0)
		status_usage(w, &(struct session_report){ .usage = &usage });
	measure_next(w);
}

void usage_traffic(struct worker *w, struct slice lines)
{
	struct arena *a = &w->fx->arena;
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
		status_usage(w, &(struct session_report){ .traffic = { all, count } });
}
