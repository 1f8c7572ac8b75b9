/* Implements loaded_state.h. */
#include "applets/manager/migrate/loaded_state.h"
#include "applets/manager/migrate/migrate.h"

static void ignore_migrated(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

static int amend_last_entry(struct state *s, struct txn *txn, struct errmsg *msg)
{
	const uint64_t last = s->applied;
	struct slice entry = { 0 };
	const int err = txn_finish(txn, &entry);

	if (err < 0)
		return errmsg_set(msg, err, "an object is too large");
	s->applied--;
	return state_apply(s, last, entry, ignore_migrated, NULL, msg);
}

int loaded_state_migrate(struct state *s, struct errmsg *msg)
{
	bool is_done = !migrate_is_due(s);
	struct migration at = migrate_begin(s);
	struct effects fx;
	struct arena a;
	struct rng rng;
	int err = 0;

	arena_init(&a);
	effects_init(&fx);
	rng_init(&rng, (uint64_t)s->time_ns);
	while (!is_done && err == 0) {
		struct txn txn;
		struct pass pass = { s, &rng, &a, .wall_ns = s->time_ns, .txn = &txn, .fx = &fx };

		txn_init(&txn, s->time_ns);
		is_done = migrate_run(&at, &pass);
		if (txn.count)
			err = amend_last_entry(s, &txn, msg);
		txn_done(&txn);
		effects_reset(&fx);
		arena_reset(&a);
	}
	effects_done(&fx);
	arena_done(&a);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "the saved state cannot be converted") : 0;
}
