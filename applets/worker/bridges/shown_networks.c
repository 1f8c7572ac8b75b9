/* What the daemon needs to show the engine's bridges as the swarm's networks. See bridges.h. */
#include <stdio.h>
#include "applets/worker/bridges/bridges.h"
#include "applets/lib/engine/netview.h"

enum { GONE_SHOWN_MS = 10000 }; /* after this time, the name may belong to a local network */

void shown_networks_gone(struct bridges *bridges, const struct task_bridge *bridge)
{
	struct gone_bridge *g = &bridges->gone[bridges->gone_count++ % WORKER_GONE_MAX];

	(void)snprintf(g->id, sizeof(g->id), "%s", bridge->id);
	(void)snprintf(g->name, sizeof(g->name), "%s", bridge->name);
	g->shown_until_ms = bridges->step->now_ms + GONE_SHOWN_MS;
}

static struct list aliases_of_containers(const struct bridges *bridges, struct arena *a)
{
	struct list all = { NULL, 0 };

	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->spec || !task_is_attachment(t->spec) || !t->container[0] ||
		    !t->spec->spec.networks.count)
			continue;
		const struct network_target *target = t->spec->spec.networks.items;

		all.items = arena_grow(a, all.items, all.count, sizeof(struct netview_aliases));
		*LIST_AT(&all, struct netview_aliases, all.count++) =
			(struct netview_aliases){ t->container, target->target, target->aliases };
	}
	return all;
}

static struct netview_network view_of_bridge(const struct task_bridge *bridge)
{
	return (struct netview_network){
		.id = bridge->id,
		.bridge = bridge->name,
		.spec = bridge->spec,
		.made_for = strcmp(bridge->made_for, bridge->id) != 0 ? bridge->made_for : NULL,
	};
}

struct netview shown_networks_view(const struct bridges *bridges, struct arena *a, uint64_t now_ms,
				   int with_aliases)
{
	struct netview_network *all =
		arena_array(a, bridges->all.count + WORKER_GONE_MAX, sizeof(*all));
	uint32_t count = 0;

	for (int leftovers = 0; leftovers <= 1; leftovers++) {
		for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
			if (leftovers == !bridge_is_assigned(e->value))
				all[count++] = view_of_bridge(e->value);
		}
	}
	for (const struct gone_bridge *g = bridges->gone; g < bridges->gone + WORKER_GONE_MAX;
	     g++) {
		if (g->shown_until_ms > now_ms)
			all[count++] = (struct netview_network){ g->id, g->name, NULL, 1, NULL };
	}
	return (struct netview){
		.arena = a,
		.node_id = bridges->step->config.node_id,
		.networks = { all, count },
		.is_ingress_open = bridges->plane->nodes.is_ingress_open,
		.records = kernel_records(bridges->kernel, a),
		.aliases =
			with_aliases ? aliases_of_containers(bridges, a) : (struct list){ NULL, 0 },
	};
}
