/* Finds the node's networks, and answers questions about one. See bridges.h. */
#include "applets/worker/bridges/bridges.h"
#include <string.h>

struct task_bridge *bridge_get(struct bridges *bridges, struct slice id)
{
	return map_get(&bridges->all, id);
}

struct task_bridge *bridge_find_labelled(struct bridges *bridges, const char *network_id)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		struct task_bridge *bridge = e->value;

		if (strcmp(bridge->made_for, network_id) == 0 &&
		    strcmp(bridge->id, network_id) != 0)
			return bridge;
	}
	return bridge_get(bridges, slice_of(network_id));
}

bool bridge_is_assigned(const struct task_bridge *bridge)
{
	return bridge->spec && !bridge->removed;
}

const struct task_bridge *bridge_find_named(const struct bridges *bridges, struct slice name)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		const struct task_bridge *bridge = e->value;

		if (bridge_is_assigned(bridge) && slice_is(name, bridge->spec->spec.name))
			return bridge;
	}
	return NULL;
}

bool bridge_has_task(const struct task_bridge *bridge, const struct task *t)
{
	const struct list *nets = &t->networks_attachments;

	for (uint32_t i = 0; i < nets->count; i++) {
		if (strcmp(LIST_AT(nets, struct network_attachment, i)->network.id, bridge->id) ==
		    0)
			return true;
	}
	return false;
}

const char *bridge_shown_name(const struct task_bridge *bridge)
{
	return bridge->spec ? bridge->spec->spec.name : bridge->name;
}

void bridge_describe(struct worker_task *t, struct network_attachment *n,
		     const struct task_bridge *bridge)
{
	const struct list *config = bridge->spec ? &bridge->spec->spec.ipam.config : NULL;
	struct slice gateway;

	if (!slice_is(slice_of(n->network.spec.name), bridge->name))
		n->network.spec.name = arena_str(&t->arena, slice_of(bridge->name));
	if (!config || !config->count || n->gateway || n->is_outside)
		return;
	gateway = slice_of(LIST_AT(config, struct ipam_config, 0)->gateway);
	n->gateway = arena_str(&t->arena, slice_cut(&gateway, '/'));
}
