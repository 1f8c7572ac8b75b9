/* Evaluates the copies that nodes report after the managers were restored. Implements the
 * found_copies part of private.h.
 *
 * The managers' backup may name the wrong node for a copy, or no copy at all, and the newest data
 * may exist only as a copy. Easy to get wrong: a volume is newer than each copy with the same
 * version counter (generation), so nothing is decided before all nodes have reported. A volume that
 * the user has removed leaves its copies for a day, so it is brought back only if a service needs
 * it. */
#include "applets/manager/volumes/set/private.h"

#define UNNEEDED_NS VOLUME_LOSS_NS /* how long a copy waits for its service to be deployed again */

void found_copies_note(struct set_step *x, struct volume *v)
{
	const struct volume_find *old = v->finds.items;
	struct volume_find *all = arena_array(x->arena, v->finds.count + 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < v->finds.count; i++) {
		if (!slice_is(slice_of(old[i].node_id), x->event->node_id))
			all[count++] = old[i];
	}
	if (x->event->find)
		all[count++] = *(struct volume_find *)model_copy(x->arena, &volume_find_table,
								 x->event->find);
	v->finds = (struct list){ all, count };
}

/* Returns the newest copy on a node of the swarm, or nullptr. Skips the node with the id
 * other_than, which may be nullptr. */
static const struct volume_find *find_newest_copy(const struct state *s, const struct volume *v,
						  const char *other_than)
{
	const struct volume_find *all = v->finds.items, *best = nullptr;

	for (const struct volume_find *find = all; find < all + v->finds.count; find++) {
		if (!state_node(s, find->node_id) || !find->volumes.count)
			continue;
		if (slice_is(slice_of(other_than), find->node_id))
			continue;
		if (volume_find_is_newer(find, best))
			best = find;
	}
	return best;
}

/* Returns true if the copy is the newest data that the swarm can have. */
static bool is_newest_data(const struct set_step *x, const struct volume *v,
			   const struct volume_find *find)
{
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const struct node *n = home ? state_node(x->state, home->node_id) : nullptr;

	/* Decide nothing yet if the volume's home node is up, but has not listed its volumes since
	 * the managers were restored. */
	if (n && n->status.state != NODE_DOWN && n->counted_era != x->event->era)
		return false;
	/* Ignore the copy if the volume is on shared storage, or exists separately on each node:
	 * tasks then do not depend on one host's data. */
	if (volume_is_shared(v) || pinned_is_used_on_each_node(x->state, v))
		return false;
	/* A host has the data from which the copy was made, or later data. */
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation >= find->generation)
			return false;
	}
	if (find->generation > v->generation)
		return true;
	/* With equal version counters, the copy counts only if v has a home node. Without one, the
	 * state has given up the data of that version. */
	return home && find->generation == v->generation;
}

/* Makes the found copy v's current copy. If it is on the home, the previous copy is kept as the
 * former copy. */
static void take_as_copy(struct set_step *x, struct volume *v, const struct volume_find *find)
{
	const bool is_on_home = volume_home(v) == volume_holder(v, find->node_id);

	operation_detach(x, v);
	replication_retire(x);
	if (!is_on_home)
		v->former = nullptr;
	x->set->copy = arena_new(x->arena, sizeof(*x->set->copy));
	*x->set->copy = (struct volume_copy){ find->generation, find->node_id, find->copied_at,
					      .step = find->step };
	x->set->folder = find->folder;
	x->set->names = find->volumes;
	/* No known host has had the data since this copy was made, so the data counts as lost since
	 * the time of the copy. */
	if (is_on_home && !x->old_home)
		x->set->lost_at = find->copied_at;
}

/* Handles a copy whose source data no host has. v gets a home that lacks its data, and failover.c
 * decides whether tasks may use the copy. */
static void miss_source_of_copy(struct set_step *x, struct volume *v,
				const struct volume_find *find)
{
	struct volume_holder *all = v->holders.items;

	SET_ASSERT(x, find->generation >= v->generation);
	operation_abandon(x, v);
	/* All data that has a version counter (generation) is older than the copy, so it becomes
	 * old data. */
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_UNSORTED && all[i].generation)
			all[i].standing = HOLDER_LEFT;
	}
	if (!volume_home(v))
		members_set_home(x, v, find->node_id);
	volume_home(v)->err = volume_home(v)->is_seen ? MISSING_OLDER : MISSING_GONE;
	members_raise_mark(x, v, find->generation, find->step);
	v->generation = v->since = find->generation;
	SET_ASSERT(x, holder_is_lost(x->state, volume_home(v)));
}

/* Returns the last whole copy that the state names, or nullptr. */
static const struct volume_copy *find_known_copy(const struct volume_set *set,
						 const struct volume *v)
{
	if (set->copy && set->copy->copied_at)
		return set->copy;
	return v->former ? &v->former->copy : nullptr;
}

/* Returns true if a copy that a node has reported is of v's current content, and is better than the
 * copy that the state names. find may be nullptr. */
static bool is_better_copy(const struct set_step *x, const struct volume *v,
			   const struct volume_find *find)
{
	const struct volume_copy *known = find_known_copy(x->set, v);

	if (!find)
		return false;
	/* The copy is of content that an import or a loss has replaced since. */
	if (find->generation < v->lineage)
		return false;
	/* A move or an import is replacing the content now. */
	if (v->arrival && (v->arrival->from || v->import))
		return false;
	/* If the state does not know when v's content was last replaced (v->lineage), a copy with a
	 * lower version counter may contain data that was given up. Use such a copy only if the
	 * home has lost its data. */
	if (!known && !v->lineage && find->generation < v->generation)
		return volume_is_missing(volume_home(v));
	if (!known)
		return true;
	if (find->generation != known->generation)
		return find->generation > known->generation;
	/* The known copy is out of reach. */
	if (!state_node(x->state, known->peer))
		return true;
	return find->step > known->step || find->copied_at > known->copied_at;
}

/* Adopts the found copies that are better than v's own. `best` is the newest found copy, or
 * nullptr. */
static void take_better_copies(struct set_step *x, struct volume *v, const struct volume_find *best)
{
	const struct volume_holder *home = volume_home(v);
	const struct volume_find *on_peer =
		home ? find_newest_copy(x->state, v, home->node_id) : nullptr;
	/* A home node keeps the last copy that it has sent. Use that copy only if the home lacks
	 * the data itself. */
	const bool takes_own =
		volume_is_missing(home) && best != on_peer && is_better_copy(x, v, best);
	/* Skip another node's copy if it has a lower generation than the home node's own copy: it
	 * may be of data that was given up. */
	const bool is_peer_behind = takes_own && on_peer && on_peer->generation != best->generation;

	if (!is_peer_behind && is_better_copy(x, v, on_peer))
		take_as_copy(x, v, on_peer);
	if (takes_own)
		take_as_copy(x, v, best);
}

void found_copies_judge(struct set_step *x, struct volume *v)
{
	if (!v->finds.count)
		return;
	/* A node that has yet to report may have the volume itself. */
	if (x->event->awaited)
		return;
	const struct volume_find *best = find_newest_copy(x->state, v, nullptr);

	if (best && is_newest_data(x, v, best)) {
		const bool is_needed = !v->is_released || pinned_has_task(x->arena, x->state, v);

		if (is_needed)
			miss_source_of_copy(x, v, best);
		else if (!set_step_is_due(x, time_after(best->found_at, UNNEEDED_NS)))
			return;
	}
	const struct volume_holder *home = volume_home(v);

	/* The copy shows that the home node's data had reached this version (generation and step),
	 * so record that. */
	if (home && best && best->generation == home->generation) {
		members_raise_mark(x, v, best->generation, best->step);
		arrivals_end_past(x, v);
	}
	take_better_copies(x, v, best);
	v->finds = (struct list){};
}
