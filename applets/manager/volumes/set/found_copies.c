/* Judges the copies that nodes report after the managers were restored. Implements the found part
 * of private.h.
 *
 * The backup may name the wrong peer, or no copy at all, and the newest data may exist only as a
 * copy. Easy to get wrong: a volume with a mark is newer than each copy of that generation, so
 * nothing is decided before all nodes have reported. A volume that the user has removed leaves its
 * copies for a day, so only a service's need brings it back. */
#include "applets/manager/volumes/set/private.h"

#define UNNEEDED_NS VOLUME_LOSS_NS /* a copy waits so long for its service to be deployed again */

void found_copies_note(struct set_step *x, struct volume *v)
{
	struct volume_find *all = arena_array(x->arena, v->finds.count + 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < v->finds.count; i++) {
		all[count] = *LIST_AT(&v->finds, struct volume_find, i);
		count += !slice_is(slice_of(all[count].node_id), x->event->node_id);
	}
	if (x->event->find)
		all[count++] = *(struct volume_find *)model_copy(x->arena, &volume_find_table,
								 x->event->find);
	v->finds = (struct list){ all, count };
}

/* Returns the newest copy on a node of the swarm, or NULL. other_than: a node's id, or NULL. */
static const struct volume_find *find_newest_copy(const struct state *s, const struct volume *v,
						  const char *other_than)
{
	const struct volume_find *all = v->finds.items, *best = NULL;

	for (uint32_t i = 0; i < v->finds.count; i++) {
		if (state_node(s, all[i].node_id) && all[i].volumes.count &&
		    !slice_is(slice_of(other_than), all[i].node_id) &&
		    volume_find_is_newer(&all[i], best))
			best = &all[i];
	}
	return best;
}

/* Returns 1 if the copy is the newest data that the swarm can have. */
static int is_newest_data(const struct set_step *x, const struct volume *v,
			  const struct volume_find *find)
{
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const struct node *n = home ? state_node(x->state, home->node_id) : NULL;

	if ((n && n->status.state != NODE_DOWN && n->counted_era != x->event->era) ||
	    volume_is_shared(v) || pinned_is_used_on_each_node(x->state, v))
		return 0;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation >= find->generation)
			return 0;
	}
	/* Without a home, the state has given its own generation up. */
	return find->generation > v->generation || (home && find->generation == v->generation);
}

/* Makes the found copy v's own. A copy that is on the home leaves the last one as the former. */
static void take_as_copy(struct set_step *x, struct volume *v, const struct volume_find *find)
{
	const int is_on_home = volume_home(v) == volume_holder(v, find->node_id);

	operation_detach(x, v);
	replication_retire(x);
	v->former = is_on_home ? v->former : NULL;
	x->set->copy = arena_new(x->arena, sizeof(*x->set->copy));
	*x->set->copy = (struct volume_copy){ find->generation, find->node_id, find->copied_at,
					      .step = find->step };
	x->set->folder = find->folder;
	x->set->names = find->volumes;
	if (is_on_home && !x->old_home)
		x->set->lost_at = find->copied_at; /* no known host has had the data since */
}

/* No host has the data from which the copy was made. */
static void miss_source_of_copy(struct set_step *x, struct volume *v,
				const struct volume_find *find)
{
	struct volume_holder *all = v->holders.items;

	operation_abandon(x, v);
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_UNSORTED && all[i].generation)
			all[i].standing = HOLDER_LEFT;
	}
	if (!volume_home(v))
		members_set_home(x, v, find->node_id);
	volume_home(v)->err = volume_home(v)->is_seen ? MISSING_OLDER : MISSING_GONE;
	members_raise_mark(v, find->generation, find->step);
	v->generation = v->since = find->generation;
}

/* Returns 1 if the copy continues the home's data, and is better than the copy that v has. */
static int is_better_copy(const struct set_step *x, const struct volume *v,
			  const struct volume_find *find)
{
	const struct volume_copy *known = x->set->copy;

	if (!find || find->generation < v->line || (v->arrival && (v->arrival->from || v->import)))
		return 0;
	if (!known || !known->copied_at)
		known = v->former ? &v->former->copy : NULL;
	if (!known)
		return v->line || find->generation >= v->generation ||
		       volume_is_missing(volume_home(v));
	if (find->generation != known->generation)
		return find->generation > known->generation;
	return !state_node(x->state, known->peer) || find->step > known->step ||
	       find->copied_at > known->copied_at;
}

void found_copies_judge(struct set_step *x, struct volume *v)
{
	if (!v->finds.count || x->event->awaited)
		return;
	const struct volume_find *best = find_newest_copy(x->state, v, NULL);

	if (best && is_newest_data(x, v, best)) {
		if (!v->is_released || pinned_has_task(x->arena, x->state, v))
			miss_source_of_copy(x, v, best);
		else if (!members_is_due(x, time_after(best->found_at, UNNEEDED_NS)))
			return;
	}
	const struct volume_holder *home = volume_home(v);
	const struct volume_find *other =
		home ? find_newest_copy(x->state, v, home->node_id) : NULL;

	if (home && best && best->generation == home->generation) {
		members_raise_mark(v, best->generation, best->step);
		arrivals_end_past(x, v);
	}
	const int takes_own =
		volume_is_missing(home) && best != other && is_better_copy(x, v, best);

	/* A copy of an earlier generation than the home's own may be of data that was given up. */
	if (is_better_copy(x, v, other) && (!takes_own || other->generation == best->generation))
		take_as_copy(x, v, other);
	if (takes_own)
		take_as_copy(x, v, best);
	v->finds = (struct list){ 0 };
}
