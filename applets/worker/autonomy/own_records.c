/* Marks the node's own tasks as accepting or refusing connections in its netmap (the routing table
 * from the leader). See autonomy.h.
 *
 * After a boot, the leader's last netmap is wrong about these tasks: a shutdown marked them all as
 * refusing, and after a power cut some stay down. */
#include "applets/worker/autonomy/autonomy.h"
#include "applets/worker/network/private.h"

bool own_records_is_open(const struct worker_task *t, bool is_last)
{
	if (!t || !t->running || task_must_halt(t))
		return false;
	const struct task_run *run = &t->restart.run;

	return (t->restart.is_in_place && is_last) ||
	       (run->activity == ACTIVITY_UP && !run->is_in_hook &&
		(run->health == HEALTH_STATUS_NONE || run->health == HEALTH_STATUS_HEALTHY));
}

/* Lists this node's tasks as the backends of a published port. entry: the service's data in the
 * network to which its published ports lead. */
static void list_own_backends(struct arena *arena, struct netmap_port *port,
			      const struct netmap_service *entry, const struct netmap_node *own)
{
	struct netmap_backend *all =
		arena_array(arena, (size_t)port->backend_count + entry->task_count, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < port->backend_count; i++) {
		port->target = port->backends[i].port;
		if (port->backends[i].node != own)
			all[count++] = port->backends[i];
	}
	for (uint32_t i = 0; i < entry->task_count && port->target; i++) {
		const struct netmap_task *t = &entry->tasks[i];

		if (t->node == own && !t->closed && count < NETMAP_BACKENDS_MAX)
			all[count++] = (struct netmap_backend){ .task = t->id,
								.address = t->address,
								.port = port->target,
								.node = own };
	}
	port->backends = all;
	port->backend_count = count;
}

static void open_own_tasks(struct worker_tasks *tasks, const struct netmap *map,
			   const struct netmap_service *s, bool is_blank)
{
	for (struct netmap_task *to = s->tasks; to < s->tasks + s->task_count; to++) {
		/* Skip other nodes' tasks. Also skip a container that belongs to no service; its
		 * netmap record has the same id as its task. */
		if (!to->node || !slice_is(slice_of(to->node->id), tasks->step->config.node_id) ||
		    slice_is(slice_of(to->id), map->id))
			continue;
		const struct worker_task *t = is_blank ? NULL : task_get(tasks, slice_of(to->id));

		to->closed = !own_records_is_open(t, s->task_count == 1);
		to->refused_ports = NULL; /* no manager is there to remove these entries later */
		to->flags &= (uint8_t)~NETMAP_STARTING;
		if (to->closed && t && (t->running || t->spec))
			to->flags |= NETMAP_STARTING;
	}
}

const char *own_records_amend(struct worker_tasks *tasks, const char *record, bool is_blank)
{
	struct arena *arena = tasks->step->arena;
	const struct netmap_service *entry = NULL;
	struct netmap map;
	struct buf text;

	if (netmap_parse(arena, slice_of(record), &map, NULL) < 0)
		return record;
	const struct netmap_node *own = netmap_find_node(&map, tasks->step->config.node_id);

	for (uint32_t i = 0; own && i < map.network_count; i++) {
		const struct netmap_network *n = &map.networks[i];

		if (!n->service_count)
			continue;
		open_own_tasks(tasks, &map, n->services, is_blank);
		entry = n->ingress || !entry ? n->services : entry;
	}
	if (!entry)
		return record;
	for (uint32_t i = 0; i < map.port_count; i++)
		list_own_backends(arena, &map.ports[i], entry, own);
	buf_init(&text, JSON_TEXT_MAX);
	netmap_build(&map, &text);
	record = arena_str(arena, buf_slice(&text));
	buf_done(&text);
	return record;
}

struct strings own_records_list(const struct autonomy *a, bool is_blank)
{
	const struct map *records = &a->bridges->plane->records;
	struct strings all = { 0 };

	all.items = (const char **)arena_array(a->step->arena, records->count, sizeof(*all.items));
	for (struct map_entry *e = map_first(records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		if (r->bytes)
			all.items[all.count++] = own_records_amend(a->tasks, r->text, is_blank);
	}
	return all;
}
