/* Implements migrate.h. */
#include "applets/manager/migrate/migrate.h"
#include <assert.h>
#include "applets/manager/migrate/steps.h"

static migration_step *const *const files[] = {
	steps_from_level_1, steps_from_level_2, steps_from_level_3, steps_from_level_4,
	steps_from_level_5, steps_from_level_6, steps_from_level_7,
};

enum { FILE_COUNT = sizeof(files) / sizeof(*files) };
_Static_assert(FILE_COUNT == LEVEL_OWN - LEVEL_FIRST, "each older level has a file");

bool migrate_is_due(const struct state *s)
{
	return state_cluster(s) && state_level(s) <= LEVEL_OLDEST;
}

bool migrate_is_held(const struct state *s)
{
	return state_cluster(s) && state_level(s) < LEVEL_OLDEST &&
	       cluster_holds_level(&state_cluster(s)->spec);
}

struct migration migrate_begin(const struct state *s)
{
	const uint32_t level = state_level(s);

	return (struct migration){ .file = level > LEVEL_OF_0_7 ? level - LEVEL_FIRST : 0 };
}

/* Returns true if all steps are finished. */
static bool run_steps(struct migration *at, struct pass *pass)
{
	while (at->file < FILE_COUNT) {
		migration_step *step = files[at->file][at->step];

		if (!step) {
			*at = (struct migration){ .file = at->file + 1 };
			continue;
		}
		step(pass);
		if (pass->txn->count)
			return false;
		at->step++;
	}
	return true;
}

static void raise_level(struct pass *pass)
{
	struct cluster raised = *state_cluster(pass->state);

	raised.level = LEVEL_OLDEST;
	txn_put(pass->txn, OBJECT_CLUSTER, &raised);
	effects_log(pass->fx, LOG_INFO,
		    "the data of level %u is converted: the swarm rises to level %d",
		    state_level(pass->state), LEVEL_OLDEST);
}

bool migrate_run(struct migration *at, struct pass *pass)
{
	assert(pass->txn->count == 0);
	if (!run_steps(at, pass))
		return false;
	if (!state_cluster(pass->state) || state_level(pass->state) >= LEVEL_OLDEST)
		return true;
	raise_level(pass);
	return false;
}
