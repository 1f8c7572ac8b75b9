/* Keeps bridges that the engine cannot remove out of the way of new networks. See
 * leftover_bridges.h.
 *
 * Easy to get wrong: the engine also refuses a removal while one of our own containers is left.
 * That ends by itself, and is no problem. */
#include "applets/worker/bridges/leftover_bridges.h"
#include <string.h>
#include "applets/worker/network/host.h"

enum { HELD_SUBNETS_MAX = 128 }; /* limited, because the managers store them with the node */

static bool is_leftover(const struct task_bridge *bridge)
{
	return !bridge_is_assigned(bridge) && bridge->presence != NET_ABSENT;
}

struct task_bridge *leftover_bridges_find_overlap(struct bridges *bridges,
						  const struct task_bridge *bridge)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		struct task_bridge *other = e->value;

		if (other != bridge && is_leftover(other) &&
		    bridge_layouts_overlap(&other->layout, &bridge->layout))
			return other;
	}
	return NULL;
}

/* The networks of a container without an assigned task are unknown, so such a container is assumed
 * to be in this network. */
bool leftover_bridges_is_vacant(const struct bridges *bridges, const struct task_bridge *bridge)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->container[0] && t->phase != PHASE_CREATE)
			continue;
		if (!t->spec || bridge_has_task(bridge, t->spec))
			return false;
	}
	return true;
}

/* ---- the subnets that the node holds ---- */

static void hold_subnet(struct bridges *bridges, const char *subnet)
{
	struct strings *held = &bridges->held_subnets;
	struct arena *a = &bridges->held_arena;

	if (held->count < HELD_SUBNETS_MAX && !strings_have(held, subnet))
		*held = strings_with(a, held, arena_str(a, slice_of(subnet)));
}

/* Keeps new networks out of the subnets of bridges that only the kernel shows. If Docker is killed
 * while it creates a bridge, the bridge remains but Docker does not list it. */
static void hold_unknown_bridges(struct bridges *bridges)
{
	struct arena *a = bridges->step->arena;
	const struct labels routes = host_routes_of_bridges(bridges->plane, a);
	struct map known;

	map_init(&known);
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		const struct task_bridge *bridge = e->value;
		char interface[BRIDGE_INTERFACE_MAX + 1];

		if (bridge->presence == NET_ABSENT || bridge->is_refused)
			continue;
		bridge_interface(bridge->made_for, interface);
		map_set(&known, slice_of(interface), NULL);
	}
	for (uint32_t i = 0; i < routes.count; i++) {
		if (!map_find(&known, slice_of(routes.items[i].key)))
			hold_subnet(bridges, routes.items[i].value);
	}
	map_done(&known);
}

void leftover_bridges_review(struct bridges *bridges)
{
	bridges->held_ms = bridges->step->now_ms + ENGINE_CHECK_MS;
	arena_done(&bridges->held_arena);
	bridges->held_subnets = (struct strings){ NULL, 0 };
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		const struct task_bridge *bridge = e->value;
		char text[IP_TEXT_MAX];

		if (bridge->is_stuck && bridge->layout.subnets[IP_V4].bits)
			hold_subnet(bridges,
				    ip_format_subnet(&bridge->layout.subnets[IP_V4], text));
	}
	hold_unknown_bridges(bridges);
}

struct strings leftover_bridges_add_to_routes(const struct bridges *bridges, struct strings routes)
{
	const struct strings *held = &bridges->held_subnets;
	struct strings all = { NULL, 0 };

	if (!held->count)
		return routes;
	all.items = arena_array(bridges->step->arena, (size_t)routes.count + held->count,
				sizeof(*all.items));
	for (uint32_t i = 0; i < routes.count; i++)
		all.items[all.count++] = routes.items[i];
	for (uint32_t i = 0; i < held->count; i++)
		all.items[all.count++] = held->items[i];
	return all;
}

/* ---- stuck bridges ---- */

void leftover_bridges_note_stuck(struct bridges *bridges, struct task_bridge *bridge,
				 const char *why)
{
	problems_set(&bridges->step->problems, PROBLEM_LEFTOVER_NETWORK, bridge->name, why);
	if (bridge->is_stuck)
		return;
	bridge->is_stuck = 1;
	effects_log(bridges->step->fx, LOG_WARNING, "the engine cannot remove network %s: %s",
		    bridge->name, why);
	leftover_bridges_review(bridges);
}

void leftover_bridges_clear_stuck(struct bridges *bridges, struct task_bridge *bridge)
{
	if (!bridge->is_stuck)
		return;
	bridge->is_stuck = 0;
	problems_clear(&bridges->step->problems, PROBLEM_LEFTOVER_NETWORK, bridge->name);
	leftover_bridges_review(bridges);
}

bool leftover_bridges_are_all_stuck(const struct bridges *bridges)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		if (!((const struct task_bridge *)e->value)->is_stuck)
			return false;
	}
	return true;
}

/* ---- reuse ---- */

/* Reuse an old bridge only for a network of the same name, so that a container that is still on the
 * bridge does not end up in another project's network. */
static bool has_same_name(struct arena *a, const struct task_bridge *bridge,
			  const struct task_bridge *leftover)
{
	const char *name = bridge_name(a, bridge->spec);

	return strcmp(leftover->name, name) == 0 ||
	       strcmp(leftover->name, bridge_spare_name(a, name, leftover->made_for)) == 0;
}

static bool has_containers(const struct bridges *bridges, const struct task_bridge *bridge)
{
	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->container[0] && t->spec && !t->spec->is_trial &&
		    bridge_has_task(bridge, t->spec))
			return true;
	}
	return false;
}

static bool may_reuse(const struct bridges *bridges, const struct task_bridge *bridge,
		      const struct task_bridge *leftover)
{
	if (!leftover->removed || leftover->presence != NET_PRESENT)
		return false;
	if (leftover->is_inherited || leftover->is_early)
		return false;
	if (!bridge_layouts_equal(&bridge->layout, &leftover->layout))
		return false;
	if (!has_same_name(bridges->step->arena, bridge, leftover))
		return false;
	/* The network `bridge` has no bridge of its own in the engine. So if it has containers, an
	 * earlier daemon has already put them into the leftover bridge. */
	return leftover->is_stuck || has_containers(bridges, bridge);
}

struct task_bridge *leftover_bridges_find_reusable(struct bridges *bridges,
						   const struct task_bridge *bridge)
{
	if (!bridge_is_assigned(bridge) || bridge->presence == NET_PRESENT)
		return NULL;
	struct task_bridge *leftover = leftover_bridges_find_overlap(bridges, bridge);

	return leftover && may_reuse(bridges, bridge, leftover) ? leftover : NULL;
}

/* ---- words for tasks ---- */

const char *leftover_bridges_blame(struct arena *a, const struct task_bridge *leftover)
{
	if (leftover->is_inherited)
		return arena_printf(a,
				    "containers of this host's earlier node still use a network, "
				    "%s: stop them there, or restart the engine if it shows none",
				    leftover->name);
	if (leftover->is_stuck)
		return arena_printf(a,
				    "the engine cannot remove the bridge of %s, which has its "
				    "subnet: see 'swarmbox health', or choose another subnet",
				    leftover->name);
	return arena_printf(a, "containers still use the removed network %s, which has its subnet",
			    leftover->name);
}

/* Returns why the engine does not have this network. */
static const char *explain_absence(struct bridges *bridges, const struct task_bridge *bridge)
{
	const struct task_bridge *other = leftover_bridges_find_overlap(bridges, bridge);
	struct arena *a = bridges->step->arena;

	if (other)
		return leftover_bridges_blame(a, other);
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e)) {
		other = e->value;
		if (other != bridge && other->presence != NET_ABSENT &&
		    strcmp(other->name, bridge->name) == 0)
			return "containers still use a removed network of this name";
	}
	return "the engine has not created it yet";
}

const char *leftover_bridges_explain_wait(struct bridges *bridges, const struct task *t)
{
	const struct network_attachment *all = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct task_bridge *bridge = bridge_get(bridges, slice_of(all[i].network.id));

		if (bridge && bridge->wanted)
			return arena_printf(bridges->step->arena, "network %s is missing: %s",
					    bridge_shown_name(bridge),
					    explain_absence(bridges, bridge));
	}
	return NULL;
}
