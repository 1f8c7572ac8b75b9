/* Implements move_targets.h. */
#include "applets/manager/api/volumes/move_targets.h"
#include <string.h>
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/pinned.h"

static const char *refuse_project(struct pass *view, const struct project_data *data,
				  const struct node *to, const char *emptied)
{
	const char *why = move_check_find_obstacle(view, data, to->meta.id, emptied);

	for (uint32_t i = 0; i < data->part_count && !why; i++) {
		if (move_check_takes_part(view, &data->parts[i], to->meta.id))
			why = move_targets_refuse_volume(view->arena, view->state,
							 data->parts[i].volume, to);
	}
	return why;
}

const char *move_targets_refuse(struct call *c, const struct move_search *search,
				const struct node *to)
{
	struct pass *view = placement_view(c);
	const char *why = move_targets_refuse_node(view->arena, to);

	if (!why && search->data)
		why = refuse_project(view, search->data, to, search->emptied);
	for (uint32_t i = 0; i < search->companions.count && !why; i++)
		why = refuse_project(view,
				     *LIST_AT(&search->companions, const struct project_data *, i),
				     to, search->emptied);
	for (uint32_t i = 0; i < search->volumes.count && !why; i++)
		why = move_targets_refuse_volume(
			view->arena, view->state,
			state_volume(view->state, search->volumes.items[i]), to);
	return why;
}

static int has_copy_on(const struct volume *v, const struct node *n)
{
	return v->copy && slice_is(slice_of(v->copy->peer), n->meta.id);
}

static int is_peer(const struct state *s, const struct move_search *search, const struct node *n)
{
	int has_copy = 0;

	for (uint32_t i = 0; search->data && i < search->data->part_count; i++)
		has_copy |= has_copy_on(search->data->parts[i].volume, n);
	for (uint32_t i = 0; i < search->volumes.count; i++)
		has_copy |= has_copy_on(state_volume(s, search->volumes.items[i]), n);
	return has_copy;
}

/* Returns a number that is higher for a better node. The peer has most of the data already. */
static uint64_t rate_target(const struct state *s, const struct move_search *search,
			    const struct node *n)
{
	uint64_t rating = slice_is(slice_of(search->preferred), n->meta.id) != 0;
	uint32_t tasks = state_tasks_of(s, OBJECT_NODE, n->meta.id)->load.active;

	for (uint32_t i = 0; i < search->planned.count; i++)
		tasks += strcmp(search->planned.items[i], n->meta.id) == 0;
	rating = 2 * rating + (uint64_t)is_peer(s, search, n);
	rating = 2 * rating + !node_is_autonomous(n, &state_cluster(s)->spec);
	return (rating << 32) + (UINT32_MAX - tasks);
}

const struct node *move_targets_choose(struct call *c, const struct move_search *search,
				       const char **why)
{
	const struct state *s = c->turn->state;
	const char *refusal = "no other node takes tasks";
	const struct node *best = NULL;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (strings_have(&search->avoided, n->meta.id) || !node_query_is_open(n) ||
		    (best && rate_target(s, search, n) <= rate_target(s, search, best)))
			continue;
		const char *own = move_targets_refuse(c, search, n);

		refusal = own ? own : refusal;
		best = own ? best : n;
	}
	if (!best)
		*why = refusal;
	return best;
}
