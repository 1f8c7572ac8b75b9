/* wanted_files.h - which release's files a writable folder should have (model/tracked.h). Pure.
 *
 * Each revision stores the answer as `files`, because the services' specs may disagree. Only a
 * service's own automatic rollback makes no revision, so its spec counts until the next one.
 * Results are in `a`.
 *
 * docs/reference/revisions.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_WANTED_FILES_H
#define SB_APPLETS_MANAGER_MOUNTS_WANTED_FILES_H
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/tracked.h"

/* Adds the versions of the spec's writable binds, if `compose up` has made the spec. */
void wanted_files_of_spec(struct arena *a, const struct service_spec *spec,
			  struct strings *versions);
/* Sets the `files` of a new revision, and returns 1 if they differ from the present ones. changed:
 * the `services` of its transaction. synced: the versions that `up` names, one in each line. */
int wanted_files_revise(struct arena *a, const struct state *s, const struct map *changed,
			struct slice synced, struct revision *r);

/* The next three take a volume that has a tracked_path. */

/* Returns the name of its project. */
const char *wanted_files_project(struct arena *a, const struct volume *v);
/* Returns 1 if a restore, an import or a failover has replaced its data since the last `up`. */
int wanted_files_is_replaced(struct arena *a, const struct state *s, const struct volume *v);
/* Returns what it should have: nothing, unless it is the folder of a service. */
struct tracked_folder wanted_files_find(struct arena *a, const struct state *s,
					const struct volume *v);

/* What a project's services want, kept for its next folder. Private; it begins as zero. */
struct wanted_files_study {
	const char *project;
	struct labels files;
	struct strings folders;
};

/* Appends that to the `tracked` of a job on this node, if the volume and the node qualify. */
void wanted_files_order(struct arena *a, const struct state *s, const struct volume *v,
			const char *node_id, struct wanted_files_study *study,
			struct list *tracked);
#endif
