/* database.h - finds the mounts of a service that hold the data which its dump contains. Pure.
 *
 * These are the writable mounts at, above or below a VOLUME of the service's image. If the user has
 * declared no such mount, the data may be in any writable mount. Results are allocated in `a`, or
 * borrowed.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_DATABASE_H
#define SB_APPLETS_MANAGER_MOUNTS_DATABASE_H
#include "applets/manager/state/state.h"

struct database {
	struct strings volumes; /* names of the volumes and folders, saved or not */
	struct strings needed; /* `volumes` without those that a mounted PGDATA rules out */
	const char *unkept; /* a data path whose content is lost when the task ends, or NULL */
	const char *pgdata; /* the value of PGDATA, or NULL */
};

/* Finds the service's data. `known` lists the image's VOLUMEs, one per line, in case no task
 * reports them; it may be NULL. */
struct database database_find(struct arena *a, const struct state *state, const struct service *s,
			      const char *known);
/* Returns the paths at which the service's last container has a volume that its settings lack. */
struct strings database_undeclared(struct arena *a, const struct state *state,
				   const struct service *s);
/* Returns true if a release of the service's project has files in that folder. */
bool database_has_release_files(struct arena *a, const struct state *state, const struct service *s,
				const char *folder);
#endif
