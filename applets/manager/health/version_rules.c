/* Implements version_rules.h. The nodes supply the names and versions in these reports, so their
 * length is limited here. */
#include "applets/manager/health/version_rules.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/health/private.h"
#include "applets/lib/model/older.h"

enum { NAMES_MAX = 3, VERSIONS_MAX = 4, LACKS_MAX = 12 };

struct version_users {
	const char *names; /* the names of the first NAMES_MAX nodes */
	uint32_t count;
};

static void count_user(struct arena *a, struct map *versions, const struct node *n)
{
	struct version_users *u = map_get(versions, slice_of(node_version(n)));

	if (!u) {
		u = arena_new(a, sizeof(*u));
		u->names = "";
		map_set(versions, slice_of(node_version(n)), u);
	}
	if (u->count++ < NAMES_MAX)
		u->names = arena_printf(a, "%s%s%.40s", u->names, *u->names ? ", " : "",
					monitor_node_name(n));
}

const char *version_rules_mixed(const struct api_context *context)
{
	struct arena *a = context->arena;
	const char *text = "the nodes run different versions:";
	struct map versions;
	uint32_t shown = 0;

	map_init(&versions);
	for (struct map_entry *e = state_first(context->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (*node_version(n) && n->status.state != NODE_DOWN && !node_is_older(n))
			count_user(a, &versions, n);
	}
	for (struct map_entry *e = map_first(&versions); e && shown < VERSIONS_MAX;
	     e = map_next(e)) {
		const struct version_users *u = e->value;

		text = arena_printf(a, "%s%s %.48s on %s", text, shown++ ? ";" : "", e->key.data,
				    u->names);
		if (u->count > NAMES_MAX)
			text = arena_printf(a, "%s and %u more", text, u->count - NAMES_MAX);
	}
	map_done(&versions);
	return shown > 1 ? text : NULL;
}

const char *version_rules_waiting(const struct api_context *context)
{
	uint32_t level = state_level(context->state), highest = 0;
	const char *why;

	for (struct map_entry *e = state_first(context->state, OBJECT_NODE); e; e = map_next(e)) {
		if (node_level(state_entry(e)) > highest)
			highest = node_level(state_entry(e));
	}
	why = highest > level ? level_rise_obstacle(context, level + 1) : NULL;
	return why ? arena_printf(context->arena, "the swarm stays at level %u; %s", level, why) :
		     NULL;
}

const char *version_rules_older(const struct api_context *context, const struct node *n)
{
	const char *name = monitor_node_name(n);
	const bool is_drained = n->spec.availability == AVAILABILITY_DRAIN;

	if (!node_is_older(n))
		return NULL;
	if (n->status.state == NODE_DOWN)
		return arena_printf(context->arena,
				    "node %.64s is down, and its swarmbox is too old to return: "
				    "install the managers' version there",
				    name);
	return arena_printf(context->arena,
			    "node %.64s is refused, because its swarmbox is too old: its tasks "
			    "stay as they are, unwatched%s. Install the managers' version there. "
			    "If the host is gone: %s'swarmbox node rm --force %.64s'",
			    name, is_drained ? ", and its drain waits" : "",
			    api_manager_find(context, n->meta.id) ? "demote it, then " : "", name);
}

const char *version_rules_unit_lacks(const struct api_context *context, const struct node *n)
{
	const struct strings *lacks = &n->description.unit_lacks;
	const char *list = "";

	if (!lacks->count)
		return NULL;
	for (uint32_t i = 0; i < lacks->count && i < LACKS_MAX; i++)
		list = arena_printf(context->arena, "%s%s%.24s", list, i ? ", " : "",
				    lacks->items[i]);
	return arena_printf(context->arena,
			    "the systemd unit of node %.64s withholds %s, which version %.48s "
			    "needs: install that version's package or swarmbox.service there, and "
			    "restart the service",
			    monitor_node_name(n), list, node_version(n));
}
