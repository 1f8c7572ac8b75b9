/* Converts what 0.3 has stored. Implements steps_from_level_2 of steps.h. */
#include "applets/manager/migrate/steps.h"
#include "applets/manager/state/revisions.h"

/* Stacks had no history. Each gets a revision, so that its next deploy can be undone. */
static void add_first_revisions(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct revision r = { .stack = revisions_stack_of(state_entry(e)),
				      .number = 1,
				      .captures = 1 };

		if (!r.stack || revisions_next(pass->state, r.stack, 0))
			continue;
		r.meta.id = revisions_id(pass->arena, r.stack, r.number);
		if (!txn_touches(pass->txn, OBJECT_REVISION, r.meta.id))
			txn_put(pass->txn, OBJECT_REVISION, &r);
	}
}

migration_step *const steps_from_level_2[] = {
	add_first_revisions,
	NULL,
};
