/* Implements migrated.h. */
#include "migrated.h"
#include "applets/manager/migrate/migrate.h"
#include "golden.h"
#include "unit.h"

enum { ENTRIES_MAX = 1000 };

static void pass_over_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

static void apply_changes(struct state *s, struct txn *txn)
{
	struct slice entry;

	CHECK_INT(txn_finish(txn, &entry), 0);
	CHECK_INT(state_apply(s, s->applied + 1, entry, pass_over_change, NULL, NULL), 0);
}

void migrated_load(struct state *s, const char *golden)
{
	state_init(s);
	CHECK_INT(state_load(s, golden_read(golden), NULL), 0);
}

void migrated_put(struct state *s, enum object_kind kind, const void *object)
{
	struct txn txn;

	txn_init(&txn, s->time_ns + 1);
	txn_put(&txn, kind, object);
	apply_changes(s, &txn);
	txn_done(&txn);
}

static void lead_once(struct state *s, uint32_t *changes)
{
	struct migration at = { 0 };
	bool is_done = false;
	struct effects fx;
	struct arena a;
	struct rng rng;

	arena_init(&a);
	rng_init(&rng, s->applied);
	for (uint32_t entries = 0; !is_done; entries++) {
		const uint32_t level = state_level(s);
		struct txn txn;
		struct pass pass = {
			.state = s,
			.rng = &rng,
			.arena = &a,
			.wall_ns = s->time_ns + SECOND_NS,
			.txn = &txn,
			.fx = &fx,
		};

		CHECK(entries < ENTRIES_MAX);
		effects_init(&fx);
		txn_init(&txn, pass.wall_ns);
		txn_limit(&txn, s);
		is_done = migrate_run(&at, &pass);
		if (txn.count)
			apply_changes(s, &txn);
		if (state_level(s) == level)
			*changes += txn.count;
		txn_done(&txn);
		effects_done(&fx);
		arena_reset(&a);
	}
	arena_done(&a);
}

static void check_nothing_is_left(struct state *s)
{
	uint32_t changes = 0;

	lead_once(s, &changes);
	CHECK_INT(changes, 0);
}

uint32_t migrated_run(struct state *s)
{
	uint32_t changes = 0;

	lead_once(s, &changes);
	check_nothing_is_left(s);
	return changes;
}
