/* Implements draft.h. Copies the maps of the objects that may change, and borrows all others. */
#include "applets/manager/state/draft.h"
#include <assert.h>
#include "applets/manager/state/object.h"

struct drafted {
	enum object_kind kind;
	const char *id;
};

/* Returns 1 if drafts may change this kind of object. Removing a service may change the cluster. */
static int draft_has(enum object_kind kind)
{
	return kind != OBJECT_NODE && kind != OBJECT_TASK && kind != OBJECT_REVISION;
}

static void copy_map(struct map *to, const struct map *from)
{
	map_init(to);
	for (struct map_entry *e = map_first(from); e; e = map_next(e))
		map_set(to, e->key, e->value);
}

void draft_begin(struct draft *d, const struct state *base)
{
	*d = (struct draft){ .state = *base, .base = base };
	arena_init(&d->arena);
	map_init(&d->changed);
	copy_map(&d->state.ports, &base->ports);
	copy_map(&d->state.guests, &base->guests);
	copy_map(&d->state.routed, &base->routed);
	copy_map(&d->state.stacks.members, &base->stacks.members);
	copy_map(&d->state.stacks.sharers, &base->stacks.sharers);
	copy_map(&d->state.stacks.watchers, &base->stacks.watchers);
	for (int kind = 0; kind < OBJECT_KINDS; kind++) {
		if (!draft_has(kind))
			continue;
		copy_map(&d->state.objects[kind], &base->objects[kind]);
		copy_map(&d->state.names[kind], &base->names[kind]);
	}
}

void draft_done(struct draft *d)
{
	for (int kind = 0; kind < OBJECT_KINDS; kind++) {
		if (!draft_has(kind))
			continue;
		map_done(&d->state.objects[kind]);
		map_done(&d->state.names[kind]);
	}
	map_done(&d->state.ports);
	map_done(&d->state.guests);
	map_done(&d->state.routed);
	stacks_done(&d->state.stacks);
	map_done(&d->changed);
	arena_done(&d->arena);
}

static void note_drafted(struct draft *d, enum object_kind kind, const char *id)
{
	struct drafted *c = arena_new(&d->arena, sizeof(*c));

	assert(draft_has(kind));
	*c = (struct drafted){ kind, arena_str(&d->arena, slice_of(id)) };
	map_set(&d->changed, slice_of(id), c);
}

void draft_put(struct draft *d, enum object_kind kind, const void *object)
{
	struct object *o = object_copy(&d->arena, kind, object);

	note_drafted(d, kind, ((const struct meta *)object)->id);
	/* The old object belongs to the base or to the arena. */
	(void)state_install(&d->state, o);
}

void draft_remove(struct draft *d, enum object_kind kind, const char *id)
{
	note_drafted(d, kind, id);
	(void)state_take(&d->state, kind, id);
}

void draft_write(const struct draft *d, struct txn *txn)
{
	for (struct map_entry *e = map_first(&d->changed); e; e = map_next(e)) {
		const struct drafted *c = e->value;
		const void *now = state_find(&d->state, c->kind, c->id);
		const struct meta *before = state_find(d->base, c->kind, c->id);

		/* It keeps its version, and the time of its last change. */
		if (now && before && model_equal(object_table(c->kind), now, before))
			continue;
		if (now)
			txn_put(txn, c->kind, now);
		else if (before)
			txn_remove(txn, c->kind, c->id, before->version);
	}
}
