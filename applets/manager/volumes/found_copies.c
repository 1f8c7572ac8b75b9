/* Judges the copies that nodes report after the managers were restored. Implements the found_copies
 * part of private.h.
 *
 * The backup may name the wrong peer, or no copy at all, and the newest data may exist only as a
 * copy. Easy to get wrong: a volume with a mark is newer than each copy of that generation, so
 * nothing is decided before all nodes have reported. A volume that the user has removed leaves its
 * copies for a day, so only a service's need brings it back. */
#include "applets/manager/volumes/private.h"
#include <string.h>

#define UNNEEDED_NS VOLUME_LOSS_NS /* a copy waits so long for its service to be deployed again */

int found_copies_is_newer(const struct volume_find *a, const struct volume_find *b)
{
	if (!b || a->generation != b->generation)
		return !b || a->generation > b->generation;
	if (a->step != b->step)
		return a->step > b->step;
	return a->is_own != b->is_own ? a->is_own : a->copied_at > b->copied_at;
}

struct volume_find *found_copies_find(const struct volume *v, const char *node_id)
{
	for (uint32_t i = 0; v && i < v->finds.count; i++) {
		struct volume_find *find = LIST_AT(&v->finds, struct volume_find, i);

		if (slice_is(slice_of(find->node_id), node_id))
			return find;
	}
	return NULL;
}

void found_copies_note(struct pass *turn, struct volume *v, const char *node_id,
		       const struct volume_find *find)
{
	struct volume_find *all = arena_array(turn->arena, v->finds.count + 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < v->finds.count; i++) {
		all[count] = *LIST_AT(&v->finds, struct volume_find, i);
		count += !slice_is(slice_of(all[count].node_id), node_id);
	}
	if (find) {
		all[count] =
			*(struct volume_find *)model_copy(turn->arena, &volume_find_table, find);
		all[count++].node_id = node_id;
	}
	v->finds = (struct list){ all, count };
}

/* Returns the newest copy on a node of the swarm, or NULL. other_than: a node's id, or NULL. */
static const struct volume_find *find_newest_copy(const struct state *s, const struct volume *v,
						  const char *other_than)
{
	const struct volume_find *best = NULL;

	for (uint32_t i = 0; i < v->finds.count; i++) {
		const struct volume_find *find = LIST_AT(&v->finds, struct volume_find, i);

		if (state_node(s, find->node_id) && find->volumes.count &&
		    !(other_than && strcmp(find->node_id, other_than) == 0) &&
		    found_copies_is_newer(find, best))
			best = find;
	}
	return best;
}

/* Returns 1 if the copy is the newest data that the swarm can have. */
static int is_newest_data(const struct volume_control *c, struct pass *turn, const struct volume *v,
			  const struct volume_find *find)
{
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const struct node *n = home ? state_node(turn->state, home->node_id) : NULL;

	/* A node of level 1 reports nothing, and may have the volume. */
	if ((n && n->status.state != NODE_DOWN && n->counted_era != c->era) ||
	    (n && node_level(n) < VOLUMES_LEVEL) || volume_is_shared(v) ||
	    bound_is_used_on_each_node(turn->state, v))
		return 0;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation >= find->generation)
			return 0;
	}
	/* Without a home, the state has given its own generation up. */
	return find->generation > v->generation || (home && find->generation == v->generation);
}

/* Failovers and restores will use this copy. */
static void take_as_copy(struct pass *turn, struct volume *v, const struct volume_find *find)
{
	struct volume_copy *copy = arena_new(turn->arena, sizeof(*copy));

	*copy = (struct volume_copy){ .generation = find->generation,
				      .step = find->step,
				      .peer = find->node_id,
				      .copied_at = find->copied_at,
				      .lost_at = v->copy ? v->copy->lost_at : 0 };
	if (strcmp(volume_home(v)->node_id, find->node_id) == 0 &&
	    !volume_home(state_volume(turn->state, v->name)))
		copy->lost_at = find->copied_at; /* no known host has had the data since */
	v->copy = copy;
	v->folder = find->folder;
	v->set = find->volumes;
}

/* No host has the data from which the copy was made. */
static void miss_source_of_copy(struct pass *turn, struct volume *v, const struct volume_find *find)
{
	struct volume_holder *all = v->holders.items;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_UNSORTED && all[i].generation)
			all[i].standing = HOLDER_LEFT;
	}
	if (!volume_home(v))
		edits_set_home(turn, v, find->node_id);
	volume_home(v)->err = volume_home(v)->is_seen ? MISSING_OLDER : MISSING_GONE;
	edits_raise_mark(v, find->generation, find->step);
	v->generation = v->since = find->generation;
	v->arrival = NULL;
	v->move = NULL;
	v->import = NULL;
}

/* Returns 1 if the copy continues the home's data, and is better than the copy that v names. */
static int is_better_copy(const struct state *s, const struct volume *v,
			  const struct volume_find *find)
{
	const struct volume_copy *known = v->copy && v->copy->copied_at ? v->copy : NULL;

	if (v->arrival && (v->arrival->from || v->import))
		return 0;
	if (!known)
		return find->generation >= v->generation || volume_is_missing(volume_home(v));
	if (find->generation != known->generation)
		return find->generation > known->generation;
	return !state_node(s, known->peer) || find->step > known->step ||
	       find->copied_at > known->copied_at;
}

void found_copies_run(struct volume_control *c, struct pass *turn, struct volume *v)
{
	if (!v->finds.count || inventory_awaited(c, turn))
		return;
	const struct volume_find *best = find_newest_copy(turn->state, v, NULL);
	struct bound_tasks it = { 0 };

	if (best && is_newest_data(c, turn, v, best)) {
		if (!v->is_released || bound_next(turn->arena, turn->state, v->meta.id, &it)) {
			miss_source_of_copy(turn, v, best);
		} else if (turn->wall_ns < time_after(best->found_at, UNNEEDED_NS)) {
			volume_control_wake(c, time_after(best->found_at, UNNEEDED_NS));
			return;
		}
	}
	const struct volume_holder *home = volume_home(v);

	if (home && best && best->generation == home->generation) {
		edits_raise_mark(v, best->generation, best->step);
		edits_end_past_arrival(v);
	}
	if (home && !volume_is_missing(home))
		best = find_newest_copy(turn->state, v, home->node_id);
	if (home && best && is_better_copy(turn->state, v, best))
		take_as_copy(turn, v, best);
	v->finds = (struct list){ 0 };
}
