/* unfit_files.h - finds files on a host that differ from the release of their services. Pure.
 *
 * docs/reference/health.md has the rules that users see. Texts are allocated in `a`.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_UNFIT_FILES_H
#define SB_APPLETS_MANAGER_MOUNTS_UNFIT_FILES_H
#include "applets/manager/state/state.h"

struct unfit_files {
	const char *other; /* a message about a bind with the files of another release, or NULL */
	/* a message about files that a task or a restore has changed, or NULL */
	const char *changed;
	int has_store; /* the node can restore earlier versions of the files (model/tracked.h) */
};

/* Checks a writable folder inside the project's folder on a host. Returns zeros for any other
 * volume. */
struct unfit_files unfit_files_of_volume(struct arena *a, const struct state *s,
					 const struct volume *v);
/* Returns a message if a rollback has left another release's files in the service's checkout, or
 * else NULL. */
const char *unfit_files_of_checkout(struct arena *a, const struct service *s);
#endif
