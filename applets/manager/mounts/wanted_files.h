/* wanted_files.h - which release's files a writable folder should have (model/tracked.h). Pure.
 *
 * Each revision stores the answer as `files`, because the services' specs may disagree. A service's
 * automatic rollback creates no revision, so that service's spec applies until the next revision.
 * Results are allocated in `a`.
 *
 * docs/reference/revisions.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_WANTED_FILES_H
#define SB_APPLETS_MANAGER_MOUNTS_WANTED_FILES_H
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/tracked.h"

/* Adds to `versions` the version of the release files in each of the spec's writable binds, if
 * `compose up` has made the spec. */
void wanted_files_of_spec(struct arena *a, const struct service_spec *spec,
			  struct strings *versions);
/* Sets the `files` of a new revision, and returns true if they differ from the current ones.
 * `changed` is the `services` of the revision's transaction. `synced` lists the versions of the
 * binds' files that `up` has sent, one per line. */
bool wanted_files_revise(struct arena *a, const struct state *s, const struct map *changed,
			 struct slice synced, struct revision *r);

/* The next three functions need a volume that has a tracked_path. */

/* Returns the name of the volume's project. */
const char *wanted_files_project(struct arena *a, const struct volume *v);
/* Returns true if a restore, an import or a failover has replaced the volume's data since the last
 * `up`. */
bool wanted_files_is_replaced(struct arena *a, const struct state *s, const struct volume *v);
/* Returns the files that the volume should have. The result is empty unless a service binds the
 * folder. */
struct tracked_folder wanted_files_find(struct arena *a, const struct state *s,
					const struct volume *v);

/* A cache of the files that a project's services want, reused for its next folder. Private; zero it
 * first. */
struct wanted_files_study {
	const char *project;
	struct labels files;
	struct strings folders;
};

/* Appends the volume's wanted files to the `tracked` list of a transfer job on this node, if the
 * volume and the node qualify. */
void wanted_files_order(struct arena *a, const struct state *s, const struct volume *v,
			const char *node_id, struct wanted_files_study *study,
			struct list *tracked);
#endif
