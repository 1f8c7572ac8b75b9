/* Changes to volumes in one pass. Implements the edits part of private.h. */
#include "applets/manager/volumes/private.h"

void edits_init(struct edits *e, struct pass *turn)
{
	e->turn = turn;
	map_init(&e->volumes);
}

struct volume *edits_volume(struct edits *e, const char *name)
{
	struct arena *a = e->turn->arena;
	char *id = arena_new(a, ID_LEN + 1);
	const struct volume *stored;
	struct volume *v;

	volume_id(name, id);
	v = map_get(&e->volumes, slice_of(id));
	if (v)
		return v;
	stored = state_find(e->turn->state, OBJECT_VOLUME, id);
	v = model_copy(a, &volume_table,
		       stored ? stored :
				&(struct volume){ .meta.id = id, .name = name, .is_released = 1 });
	map_set(&e->volumes, slice_of(id), v);
	return v;
}

/* A task's next generation must exceed the last, and its home of level 1 is adopted once. */
static int is_worth_storing(const struct pass *turn, const struct volume *v)
{
	return v->holders.count || v->loss || v->finds.count ||
	       (v->generation &&
		bound_next(turn->arena, turn->state, v->meta.id, &(struct bound_tasks){ 0 }));
}

uint32_t edits_write(struct edits *e)
{
	struct txn *txn = e->turn->txn;
	uint32_t before = txn->count;

	for (struct map_entry *at = map_first(&e->volumes); at; at = map_next(at)) {
		const struct volume *v = at->value;
		const struct volume *stored = state_find(e->turn->state, OBJECT_VOLUME, v->meta.id);

		if (!is_worth_storing(e->turn, v)) {
			if (stored)
				txn_remove(txn, OBJECT_VOLUME, v->meta.id, v->meta.version);
		} else if (!stored || !model_equal(&volume_table, v, stored)) {
			txn_put(txn, OBJECT_VOLUME, v);
		}
	}
	map_done(&e->volumes);
	return txn->count - before;
}

struct volume_holder *edits_holder(struct pass *turn, struct volume *v, const char *node_id)
{
	struct volume_holder *h = volume_holder(v, node_id);

	if (h)
		return h;
	h = volume_add_holder(turn->arena, v, node_id);
	h->host = bound_host(turn->state, h);
	return h;
}

void edits_drop_holder(struct volume *v, struct volume_holder *h)
{
	*h = *LIST_AT(&v->holders, struct volume_holder, --v->holders.count);
}

void edits_set_home(struct pass *turn, struct volume *v, const char *node_id)
{
	struct volume_holder *h = edits_holder(turn, v, node_id), *old = volume_home(v);

	if (h->standing >= HOLDER_LEFT)
		volume_accept(h);
	if (old)
		old->standing = HOLDER_LEFT;
	h->standing = HOLDER_HOME;
}

void edits_return_home(struct pass *turn, struct volume *v)
{
	int is_gone = !volume_holder(v, v->arrival->from);
	struct volume_holder *h = edits_holder(turn, v, v->arrival->from);

	h->standing = HOLDER_UNSORTED;
	if (is_gone) {
		h->generation = v->arrival->generation;
		h->err = MISSING_GONE;
	}
	edits_set_home(turn, v, h->node_id);
	v->arrival = NULL;
}

void edits_raise_mark(struct volume *v, uint64_t generation, uint64_t step)
{
	struct volume_holder *home = volume_home(v);

	if (lineage_descends(volume_mark(v, home),
			     (struct volume_mark){ .generation = generation, .step = step }))
		return;
	home->generation = generation;
	home->step = step;
}

void edits_displace_copy(struct pass *turn, struct volume *v)
{
	const struct volume_holder *all = v->holders.items;
	const struct volume_copy *copy = v->copy;

	v->copy = NULL;
	if (!copy || !copy->copied_at || !v->folder || !bound_level(turn->state, copy->peer))
		return;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].generation == copy->generation && all[i].step >= copy->step &&
		    !all[i].err && bound_is_up(turn->state, all[i].node_id))
			return;
	}
	v->displaced = arena_new(turn->arena, sizeof(*v->displaced));
	*v->displaced = (struct volume_find){ copy->peer, v->folder, .generation = copy->generation,
					      .copied_at = copy->copied_at };
}

uint64_t edits_next_generation(const struct pass *turn, const struct volume *v, uint64_t least)
{
	uint64_t next = (uint64_t)(turn->wall_ns / MS_NS);

	next = next > least ? next : least;
	next = next > v->generation ? next : v->generation + 1;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		uint64_t held = LIST_AT(&v->holders, struct volume_holder, i)->generation;

		next = next > held ? next : held + 1;
	}
	return next;
}

void edits_begin(struct volume *v, uint64_t generation)
{
	v->generation = generation;
	v->since = v->since ? v->since : generation;
}

void edits_arrive(struct pass *turn, struct volume *v, const char *folder, uint64_t generation)
{
	v->arrival = arena_new(turn->arena, sizeof(*v->arrival));
	*v->arrival = (struct volume_arrival){ .folder = folder, .generation = generation };
}

void edits_end_past_arrival(struct volume *v)
{
	if (!v->arrival || volume_home(v)->generation < v->generation)
		return;
	v->arrival = NULL;
	v->import = NULL;
}

void edits_note_loss(struct pass *turn, struct volume *v, int cause, int64_t copied_at)
{
	const struct volume_holder *home = volume_home(v);
	const char *host = home ? bound_host(turn->state, home) : v->loss ? v->loss->host : NULL;
	char time[TIME_TEXT_MAX];

	v->loss = arena_new(turn->arena, sizeof(*v->loss));
	*v->loss = (struct volume_loss){ cause, turn->wall_ns, host, copied_at };
	time_format(copied_at, time);
	effects_log(turn->fx, LOG_WARNING, "volume %s continues without its data on %s: %s%.19s%s",
		    v->name, host ? host : "its node",
		    copied_at ? "it starts from its copy of " : "it starts empty",
		    copied_at ? time : "", copied_at ? "Z" : "");
}
