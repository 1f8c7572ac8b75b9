/* Implements migrate.h. */
#include "applets/manager/migrate/migrate.h"
#include <assert.h>
#include "applets/manager/migrate/steps.h"

static migration_step *const *const files[] = {
	steps_from_level_1, steps_from_level_2, steps_from_level_3,
	steps_from_level_4, steps_from_level_5,
};

enum { FILE_COUNT = sizeof(files) / sizeof(*files) };
_Static_assert(FILE_COUNT == LEVEL_OLDEST - LEVEL_FIRST, "each older level has a file");

bool migrate_run(struct migration *at, struct pass *turn)
{
	assert(turn->txn->count == 0);
	while (at->file < FILE_COUNT) {
		migration_step *step = files[at->file][at->step];

		if (!step) {
			*at = (struct migration){ .file = at->file + 1 };
			continue;
		}
		step(turn);
		if (turn->txn->count)
			return false;
		at->step++;
	}
	return true;
}
