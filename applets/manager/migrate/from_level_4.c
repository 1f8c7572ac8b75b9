/* Converts what 0.5 has stored. Implements steps_from_level_4 of steps.h. */
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/migrate/steps.h"
#include "applets/lib/model/settings.h"

/* Makes all replicas of each project's service run on the host that has the service's named
 * volumes. */
static void keep_replicas_together(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		const struct service *stored = state_entry(e);
		const char *volumes = old_projects_list_volumes(pass->arena, pass->state, stored);

		if (!volumes)
			continue;
		struct service s = *stored;

		s.spec.labels = labels_with(pass->arena, &s.spec.labels, TOGETHER_LABEL, volumes);
		txn_put(pass->txn, OBJECT_SERVICE, &s);
	}
}

migration_step *const steps_from_level_4[] = {
	keep_replicas_together,
	NULL,
};
