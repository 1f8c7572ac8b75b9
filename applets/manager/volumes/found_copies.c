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

static int has_unbound_user(struct pass *turn, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(turn->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && state_service(turn->state, t->service_id) &&
		    !bound_to(turn->arena, turn->state, t, v->meta.id))
			return 1;
	}
	return 0;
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
	    has_unbound_user(turn, v))
		return 0;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation >= find->generation)
			return 0;
	}
	if (find->generation > v->generation)
		return 1;
	/* Without a home, the state has given this generation up. */
	return home &&
	       (find->generation == v->generation ||
		(v->loss && v->loss->cause == LOSS_VANISHED && !home->generation && !v->arrival));
}

/* Failovers and restores will use this copy. */
static void take_as_copy(struct pass *turn, struct volume *v, const struct volume_find *find)
{
	struct volume_copy *copy = arena_new(turn->arena, sizeof(*copy));

	*copy = (struct volume_copy){ .generation = find->generation,
				      .peer = find->node_id,
				      .copied_at = find->copied_at,
				      .lost_at = v->copy ? v->copy->lost_at : 0 };
	v->copy = copy;
	v->folder = find->folder;
	v->set = find->volumes;
}

static void continue_from_copy(struct pass *turn, struct volume *v, const struct volume_find *find)
{
	const struct volume_find *second = find_newest_copy(turn->state, v, find->node_id);
	struct volume_holder *home = volume_home(v), *all = v->holders.items;
	int has_second = second && second->generation == find->generation &&
			 strcmp(second->folder, find->folder) == 0;

	if (find->generation > v->generation) { /* no known host has had the newest data */
		v->loss = NULL;
		if (home)
			home->standing = HOLDER_LEFT;
	}
	edits_note_loss(turn, v, LOSS_VANISHED, find->copied_at);
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_UNSORTED && all[i].generation)
			all[i].standing = HOLDER_LEFT;
	}
	edits_set_home(turn, v, find->node_id);
	/* Not the time: a host that joins again with a later mark must still win. */
	v->generation = (find->generation > v->generation ? find->generation : v->generation) + 1;
	v->since = v->generation;
	take_as_copy(turn, v, has_second ? second : find);
	edits_arrive(turn, v, find->folder, find->generation);
	v->move = NULL;
	v->import = NULL;
	v->err = NULL;
	v->failed_at = 0;
}

/* Returns 1 if the copy continues the home's data, and is better than the copy that v names. */
static int is_better_copy(const struct state *s, const struct volume *v,
			  const struct volume_find *find)
{
	const struct volume_copy *known = v->copy && v->copy->copied_at ? v->copy : NULL;

	if (v->arrival && (v->arrival->from || v->import))
		return 0;
	if (!known)
		return find->generation >= v->generation;
	if (find->generation != known->generation)
		return find->generation > known->generation;
	return !state_node(s, known->peer) || find->copied_at > known->copied_at;
}

/* Returns 1 if the copies may go on waiting for a service. */
static int awaits_service(struct volume_control *c, struct pass *turn,
			  const struct volume_find *find)
{
	int64_t until_ns = time_after(find->found_at, UNNEEDED_NS);

	if (turn->wall_ns < until_ns)
		volume_control_wake(c, until_ns);
	return turn->wall_ns < until_ns;
}

void found_copies_run(struct volume_control *c, struct pass *turn, struct volume *v)
{
	if (!v->finds.count || inventory_awaited(c, turn))
		return;
	const struct volume_holder *home = volume_home(v);
	const struct volume_find *best = find_newest_copy(turn->state, v, NULL);
	const struct volume_find *own = home ? found_copies_find(v, home->node_id) : NULL;
	struct bound_tasks it = { 0 };

	/* Of a generation that the state knows, the home has made the copies, or used its own. */
	if (best && own && own->generation == best->generation && own->volumes.count &&
	    own->generation <= v->generation && state_node(turn->state, own->node_id))
		best = own;
	if (best && is_newest_data(c, turn, v, best)) {
		if (!v->is_released || bound_next(turn->arena, turn->state, v->meta.id, &it))
			continue_from_copy(turn, v, best);
		else if (awaits_service(c, turn, best))
			return;
	} else if (home) {
		best = find_newest_copy(turn->state, v, home->node_id);
		if (best && is_better_copy(turn->state, v, best))
			take_as_copy(turn, v, best);
	}
	v->finds = (struct list){ 0 };
}
