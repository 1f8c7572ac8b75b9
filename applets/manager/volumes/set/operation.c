/* Changes the operation (move, import or unpack) of the volumes that are copied and moved together,
 * by the transitions that volume_set.h shows. Implements the operation part of private.h. */
#include "applets/manager/volumes/set/private.h"

static void enter_operation(struct set_step *x, struct volume_set *set, struct set_operation next)
{
	static const unsigned allowed[] = {
		[OPERATION_NONE] =
			1U << OPERATION_MOVE | 1U << OPERATION_IMPORT | 1U << OPERATION_UNPACK,
		[OPERATION_MOVE] = 1U << OPERATION_NONE | 1U << OPERATION_UNPACK,
		[OPERATION_IMPORT] = 1U << OPERATION_NONE | 1U << OPERATION_UNPACK,
		[OPERATION_UNPACK] =
			1U << OPERATION_NONE | 1U << OPERATION_IMPORT | 1U << OPERATION_MOVE,
	};

	SET_ASSERT(x, allowed[set->operation.kind] >> next.kind & 1);
	set->operation = next;
}

/* Ends an UNPACK or IMPORT once the last of its volumes has finished. */
static void continue_operation(struct set_step *x, struct volume_set *set)
{
	const struct set_operation last = set->operation;
	struct set_operation next = { .kind = OPERATION_NONE };
	bool has_import = false;

	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->arrival)
			return;
		if (set->members[i]->import)
			has_import = true;
	}
	switch (last.kind) {
	case OPERATION_NONE:
	case OPERATION_MOVE:
		return;
	case OPERATION_IMPORT:
		if (has_import)
			return;
		break;
	case OPERATION_UNPACK:
		/* Continue with another volume's import that has waited for this unpacking, or else
		 * with a waiting move. */
		if (has_import)
			next.kind = OPERATION_IMPORT;
		else if (last.move_to)
			next = (struct set_operation){ OPERATION_MOVE, .move.to = last.move_to };
		break;
	}
	enter_operation(x, set, next);
}

void operation_move(struct set_step *x, const char *to, bool is_automatic)
{
	const struct volume_move move = { .to = to, .is_automatic = is_automatic };

	if (x->set->operation.kind == OPERATION_UNPACK)
		x->set->operation.move_to = to;
	else
		enter_operation(x, x->set, (struct set_operation){ OPERATION_MOVE, .move = move });
}

void operation_end_move(struct set_step *x)
{
	if (x->set->operation.kind == OPERATION_UNPACK)
		x->set->operation.move_to = nullptr;
	else if (x->set->operation.kind == OPERATION_MOVE)
		enter_operation(x, x->set, (struct set_operation){ .kind = OPERATION_NONE });
}

void operation_import(struct set_step *x, struct volume *v, const char *folder)
{
	SET_ASSERT(x, !v->import && !v->arrival && volume_home(v));
	v->import = folder;
	if (x->set->operation.kind != OPERATION_UNPACK &&
	    x->set->operation.kind != OPERATION_IMPORT)
		enter_operation(x, x->set, (struct set_operation){ .kind = OPERATION_IMPORT });
}

void operation_unpack(struct set_step *x, struct volume *v, struct volume_arrival arrival)
{
	v->arrival = arena_new(x->arena, sizeof(*v->arrival));
	*v->arrival = arrival;
	if (x->set->operation.kind != OPERATION_UNPACK)
		enter_operation(x, x->set,
				(struct set_operation){ OPERATION_UNPACK, .move_to = nullptr });
}

void operation_end(struct set_step *x, struct volume *v)
{
	if (!v->arrival || volume_unpacks_import(v))
		v->import = nullptr;
	v->arrival = nullptr;
	continue_operation(x, x->set);
}

/* Allocates a new array for the remaining volumes, so that callers can continue their loops over
 * the old one. */
void operation_detach(struct set_step *x, struct volume *v)
{
	struct volume_set *rest = x->set;
	const struct volume_set all = *rest;

	x->has_parted = true;
	if (all.count == 1)
		return;
	rest->members = arena_array(x->arena, all.count, sizeof(struct volume *));
	rest->count = 0;
	for (uint32_t i = 0; i < all.count; i++) {
		if (all.members[i] != v)
			rest->members[rest->count++] = all.members[i];
	}
	SET_ASSERT(x, rest->count + 1 == all.count);
	rest->members[rest->count] = v;
	x->set = rest->parted = arena_new(x->arena, sizeof(*x->set));
	*x->set = all;
	x->set->members = &rest->members[rest->count];
	x->set->count = 1;
	x->set->copy = all.copy ? model_copy(x->arena, &volume_copy_table, all.copy) : nullptr;
	operation_end_move(x);
	continue_operation(x, x->set);
	continue_operation(x, rest);
}

void operation_abandon(struct set_step *x, struct volume *v)
{
	operation_detach(x, v);
	operation_end_move(x);
	v->import = nullptr;
	operation_end(x, v);
	SET_ASSERT(x, x->set->operation.kind == OPERATION_NONE);
}
