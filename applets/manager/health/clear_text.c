/* Implements clear_text.h. Every node forwards published ports and routes, so the ingress network
 * reaches all nodes, wherever its tasks are. */
#include "applets/manager/health/clear_text.h"
#include <string.h>
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* The value for a network that has tasks on several nodes. */
static char several_nodes[] = "";

static bool is_placed_task(const struct task *t)
{
	return task_is_active(t) && task_occupies_node(t);
}

/* Returns the task's network with that index if it is an unencrypted overlay, else nullptr. */
static const struct network *find_plain_network(const struct state *s, const struct task *t,
						uint32_t index)
{
	const struct network *n = state_network(
		s, LIST_AT(&t->networks_attachments, struct network_attachment, index)->network.id);

	/* macvlan and ipvlan put a container on the hosts' network, which no setting encrypts. */
	if (!n || interface_is_direct_driver(n->spec.driver))
		return nullptr;
	return encryption_covers(state_cluster(s), n) ? nullptr : n;
}

/* Records the task's node for each of its unencrypted networks. `nodes` maps a network's id to the
 * id of its only node so far, or to several_nodes. */
static void note_task_node(struct arena *a, const struct state *s, const struct task *t,
			   struct map *nodes)
{
	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct network *n = find_plain_network(s, t, i);

		if (!n)
			continue;
		const char *other = map_get(nodes, slice_of(n->meta.id));

		if (n->spec.ingress || (other && strcmp(other, t->node_id) != 0))
			map_set(nodes, slice_of(n->meta.id), several_nodes);
		else if (!other)
			map_set(nodes, slice_of(n->meta.id), arena_str(a, slice_of(t->node_id)));
	}
}

static bool is_task_exposed(const struct state *s, const struct task *t, const struct map *nodes)
{
	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct network *n = find_plain_network(s, t, i);

		if (n && map_get(nodes, slice_of(n->meta.id)) == several_nodes)
			return true;
	}
	return false;
}

static bool has_several_nodes(const struct state *s)
{
	uint32_t count = 0;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && count < 2; e = map_next(e))
		count += ((const struct node *)state_entry(e))->status.state != NODE_DOWN;
	return count > 1;
}

struct clear_text clear_text_find(struct arena *a, const struct state *s)
{
	struct clear_text found = {};
	struct map nodes = {};
	struct map services = {};

	if (settings_of_swarm(&state_cluster(s)->spec).encryption != ENCRYPTION_UNDECIDED ||
	    !has_several_nodes(s))
		return found;
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		if (is_placed_task(state_entry(e)))
			note_task_node(a, s, state_entry(e), &nodes);
	}
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!is_placed_task(t) || !is_task_exposed(s, t, &nodes))
			continue;
		found.is_sent = true;
		if (t->service_id && !map_set(&services, slice_of(t->service_id), &found))
			found.service_ids = strings_with(a, &found.service_ids, t->service_id);
	}
	map_done(&nodes);
	map_done(&services);
	return found;
}
