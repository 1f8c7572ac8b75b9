/* Converts what 0.3 has stored. Implements steps_from_level_2 of steps.h. */
#include "applets/manager/migrate/steps.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/state/revisions.h"

/* ---- an update did not note the last good version ---- */

static bool is_update_open(const struct service *s)
{
	const int state = s->update_status ? s->update_status->state : UPDATE_NONE;

	return state == UPDATE_UPDATING || state == UPDATE_PAUSED;
}

static void note_last_good_versions(struct pass *turn)
{
	for (struct map_entry *e = state_first(turn->state, OBJECT_SERVICE);
	     e && txn_has_room(turn->txn, 1); e = map_next(e)) {
		struct service s = *(const struct service *)state_entry(e);

		if (s.is_good || s.good_version || s.job_status || !is_update_open(&s))
			continue;
		s.good_version = last_good_find_version(turn, &s, s.previous_spec);
		if (s.good_version)
			txn_put(turn->txn, OBJECT_SERVICE, &s);
	}
}

/* ---- stacks had no history ---- */

/* Gives each such stack a revision, so that its next deploy can be undone. */
static void add_first_revisions(struct pass *turn)
{
	for (struct map_entry *e = state_first(turn->state, OBJECT_SERVICE);
	     e && txn_has_room(turn->txn, 1); e = map_next(e)) {
		struct revision r = { .stack = revisions_stack_of(state_entry(e)),
				      .number = 1,
				      .captures = 1 };

		if (!r.stack || revisions_next(turn->state, r.stack, 0))
			continue;
		r.meta.id = revisions_id(turn->arena, r.stack, r.number);
		if (!txn_touches(turn->txn, OBJECT_REVISION, r.meta.id))
			txn_put(turn->txn, OBJECT_REVISION, &r);
	}
}

migration_step *const steps_from_level_2[] = {
	note_last_good_versions,
	add_first_revisions,
	NULL,
};
