/* unfit_files.h - finds the files that are not those of their services' release. Pure.
 *
 * docs/reference/health.md has the rules that users see. Texts are in `a`.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_UNFIT_FILES_H
#define SB_APPLETS_MANAGER_MOUNTS_UNFIT_FILES_H
#include "applets/manager/state/state.h"

struct unfit_files {
	const char *other; /* names a bind with the files of another release; or NULL */
	const char *changed; /* names the files that a task or a restore has changed; or NULL */
	int has_store; /* the node can take files back (model/tracked.h) */
};

/* Judges a writable folder in a project's own folder. Returns zeros for any other volume. */
struct unfit_files unfit_files_of_volume(struct arena *a, const struct state *s,
					 const struct volume *v);
/* Returns a text if a rollback has left such files in the service's checkout, else NULL. */
const char *unfit_files_of_checkout(struct arena *a, const struct service *s);
#endif
