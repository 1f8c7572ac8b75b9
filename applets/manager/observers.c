/* Passes each change of the state on to those that remember it: the rules of `health`, the catalog
 * and the page's views. Implements the life cycle of health/monitor.h. */
#include "applets/manager/health/crashes.h"
#include "applets/manager/health/degraded.h"
#include "applets/manager/web/private.h"
#include "base/mem.h"

void monitor_init(struct monitor *m)
{
	map_init(&m->loads);
	map_init(&m->restarts);
	map_init(&m->crashes);
	map_init(&m->shortfalls);
	map_init(&m->absences);
	map_init(&m->stopped);
	map_init(&m->usages);
	map_init(&m->figures);
	map_init(&m->viewers);
	view_health_init(&m->health);
}

void monitor_reset(struct monitor *m)
{
	while (m->loads.count)
		mem_free(map_remove(&m->loads, map_first(&m->loads)->key));
	while (m->usages.count)
		mem_free(map_remove(&m->usages, map_first(&m->usages)->key));
	while (m->absences.count)
		mem_free(map_remove(&m->absences, map_first(&m->absences)->key));
	map_done_with_values(&m->figures);
	node_problems_done(&m->problems);
	failing_routes_done(&m->failing);
	m->catalog_index = 0;
	view_lose_all(m);
}

void monitor_restart(struct monitor *m, const struct state *state)
{
	monitor_reset(m);
	map_done_with_values(&m->crashes);
	map_init(&m->crashes);
	degraded_restart(&m->shortfalls, state);
}

void monitor_done(struct monitor *m)
{
	monitor_reset(m);
	view_free_all(m);
	map_done(&m->restarts);
	map_done(&m->stopped);
	map_done_with_values(&m->crashes);
	map_done_with_values(&m->shortfalls);
	view_health_done(&m->health);
}

/* Forgets since when a removed node has been silent, once its last task is gone. Its tasks are
 * given up only later, and count as missing since that time. */
static void forget_absence(struct monitor *m, const struct state *state, const char *node_id)
{
	struct state_tasks it;

	if (node_id && !state_node(state, node_id) && !state_node_tasks(state, node_id, &it))
		monitor_absent(m, node_id, 0);
}

void monitor_note(struct api *api, const struct state *state, const struct change *change,
		  int is_live)
{
	struct monitor *m = api->monitor;
	const char *service_id = change->service_id;
	const uint64_t ends = service_id ? crashes_note(&m->crashes, change) : 0;

	degraded_note(&m->shortfalls, state, change,
		      map_get(&m->absences, slice_of(change->node_id)));
	view_note(m, change->kind, change->id);
	if (service_id)
		view_note(m, OBJECT_SERVICE, service_id);
	if (ends && is_live && state_service(state, service_id))
		map_set(&m->restarts, slice_of(service_id),
			(void *)(restarts_of(m, service_id) + (uintptr_t)ends));
	if (change->action == CHANGE_REMOVE && change->kind == OBJECT_TASK)
		mem_free(map_remove(&m->usages, slice_of(change->id)));
	if (change->action == CHANGE_REMOVE)
		forget_absence(m, state, service_id ? change->node_id : change->id);
	if (change->action == CHANGE_REMOVE && !service_id) {
		sizes_forget(&api->sizes, change->id);
		node_problems_forget(&m->problems, change->id);
		map_remove(&m->restarts, slice_of(change->id));
		mem_free(map_remove(&m->loads, slice_of(change->id)));
		mem_free(map_remove(&m->figures, slice_of(change->id)));
	}
	if (change->kind == OBJECT_SERVICE)
		service_id = change->id;
	if (service_id || change->kind == OBJECT_NODE) {
		m->catalog_index = state->applied;
		catalog_changed(api, service_id);
	}
}
