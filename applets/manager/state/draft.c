/* Implements draft.h. Copies the maps of the objects that may change, and borrows all others. */
#include "applets/manager/state/draft.h"
#include <assert.h>
#include "applets/manager/state/object.h"

struct drafted {
	enum object_kind kind;
	const char *id;
};

/* Returns 1 if drafts may change this kind of object. */
static int draft_has(enum object_kind kind)
{
	return kind != OBJECT_NODE && kind != OBJECT_TASK && kind != OBJECT_REVISION;
}

void draft_begin(struct draft *d, const struct state *base)
{
	*d = (struct draft){ .state = *base, .base = base };
	arena_init(&d->arena);
	map_init(&d->changed);
	d->state.kv = (struct kv){ 0 };
	d->state.recent = (struct recent){ 0 };
	d->state.audit = (struct audit_log){ 0 };
	d->state.ports = map_copy(&base->ports);
	d->state.guests = map_copy(&base->guests);
	d->state.routed = map_copy(&base->routed);
	d->state.definers = map_copy(&base->definers);
	d->state.stacks.members = map_copy(&base->stacks.members);
	d->state.stacks.sharers = map_copy(&base->stacks.sharers);
	d->state.stacks.watchers = map_copy(&base->stacks.watchers);
	for (int kind = 0; kind < OBJECT_KINDS; kind++) {
		if (!draft_has(kind))
			continue;
		d->state.objects[kind] = map_copy(&base->objects[kind]);
		d->state.names[kind] = map_copy(&base->names[kind]);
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
	map_done(&d->state.definers);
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

/* Most services of a deploy keep their specs, which the copy then shares with the present version.
 * That belongs to the base or to the arena, and so lasts as long as the draft. */
static struct object *copy_drafted_service(struct draft *d, const struct service *s)
{
	const struct service *had = state_service(&d->state, s->meta.id);
	struct service rest = *s, *copy;
	struct object *o;

	if (!had || s->previous_spec != had->previous_spec || s->good_spec != had->good_spec ||
	    s->reserve_spec != had->reserve_spec ||
	    !model_equal(&service_spec_table, &had->spec, &s->spec))
		return object_copy(&d->arena, OBJECT_SERVICE, s);
	rest.spec = (struct service_spec){ 0 };
	rest.previous_spec = rest.good_spec = rest.reserve_spec = NULL;
	o = arena_new(&d->arena, sizeof(*o) + sizeof(*copy));
	o->kind = OBJECT_SERVICE;
	copy = (void *)o->data;
	model_copy_to(&d->arena, &service_table, &rest, copy);
	copy->spec = had->spec;
	copy->previous_spec = had->previous_spec;
	copy->good_spec = had->good_spec;
	copy->reserve_spec = had->reserve_spec;
	return o;
}

void draft_put(struct draft *d, enum object_kind kind, const void *object)
{
	struct object *o = kind == OBJECT_SERVICE ? copy_drafted_service(d, object) :
						    object_copy(&d->arena, kind, object);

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
