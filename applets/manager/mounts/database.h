/* database.h - which of a service's mounts have the data that its dump stands for. Pure.
 *
 * They are the writable mounts at, above or below a VOLUME of its image. If the user has declared
 * no such mount, the data may be in any writable one. Results are in `a`, or borrowed.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_DATABASE_H
#define SB_APPLETS_MANAGER_MOUNTS_DATABASE_H
#include "applets/manager/state/state.h"

struct database {
	struct strings volumes; /* names of the volumes and folders, saved or not */
	struct strings needed; /* the same, without those that a mounted PGDATA rules out */
	const char *unkept; /* a path of the data that ends with the task, or NULL */
	const char *pgdata; /* that variable, or NULL */
};

/* known: the image's VOLUMEs as lines, in case no task tells them; may be NULL. */
struct database database_find(struct arena *a, const struct state *state, const struct service *s,
			      const char *known);
/* Returns the paths at which the service's last container has a volume that its settings lack. */
struct strings database_undeclared(struct arena *a, const struct state *state,
				   const struct service *s);
/* Returns 1 if a release of the service's project has files in that folder. */
int database_has_release_files(struct arena *a, const struct state *state, const struct service *s,
			       const char *folder);
#endif
