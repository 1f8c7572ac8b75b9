/* Implements removed_service.h. The tasks' flags depend on the service's spec, which is gone, so
 * they come from the last record. A new leader lacks that record, so it cannot keep the tasks. */
#include "applets/manager/dispatch/removed_service.h"

static bool may_have_requests(const struct state *s, const char *task_id)
{
	const struct task *t = state_task(s, task_id);
	const struct node *node = t && task_occupies_node(t) ? state_node(s, t->node_id) : nullptr;

	return node && node->status.state != NODE_DOWN;
}

static void keep_ending_tasks(const struct state *s, const char *id, struct netmap_service *service)
{
	const struct netmap_service was = *service;

	*service = (struct netmap_service){ .name = id, .tasks = was.tasks };
	for (const struct netmap_task *t = was.tasks; t < was.tasks + was.task_count; t++) {
		if (!may_have_requests(s, t->id))
			continue;
		service->tasks[service->task_count++] = (struct netmap_task){
			.id = t->id,
			.address = t->address,
			.node = t->node,
			.closed = 1,
			.flags = t->flags &
				 (uint8_t)~(NETMAP_STARTING | NETMAP_SOLE | NETMAP_SINGLE),
			.mac = t->mac,
		};
	}
}

void removed_service_fill(struct arena *a, const struct state *s, const char *last_record,
			  struct netmap *map)
{
	struct netmap last;

	if (netmap_parse(a, slice_of(last_record), &last, nullptr) < 0)
		return;
	map->nodes = last.nodes;
	map->node_count = last.node_count;
	map->networks = last.networks;
	for (uint32_t i = 0; i < last.network_count; i++) {
		/* A service's record lists only that service in each network. */
		struct netmap_service *service = last.networks[i].services;

		keep_ending_tasks(s, map->id, service);
		if (service->task_count)
			map->networks[map->network_count++] = last.networks[i];
	}
}

bool removed_service_is_in(const struct netmap *map)
{
	return map->network_count && slice_is(slice_of(map->networks->services->name), map->id);
}
