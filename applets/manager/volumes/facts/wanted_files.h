/* wanted_files.h - which release's files a writable folder should have (model/tracked.h). Pure.
 *
 * Only the services' specs say so. Each kind of rollback thus takes the files back, and the
 * managers store nothing more. Results are in `a`.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_FACTS_WANTED_FILES_H
#define SB_APPLETS_MANAGER_VOLUMES_FACTS_WANTED_FILES_H
#include "applets/manager/state/state.h"
#include "model/tracked.h"

/* Adds the versions of the spec's binds within that folder, if `compose up` has made the spec. */
void wanted_files_of_spec(struct arena *a, const struct service_spec *spec, const char *folder,
			  struct strings *versions);
/* Returns what the services want of a volume that has a tracked_path. */
struct tracked_folder wanted_files_find(struct arena *a, const struct state *s,
					const struct volume *v);
/* Appends that to the `tracked` of a job on this node, if the volume and the node qualify. */
void wanted_files_order(struct arena *a, const struct state *s, const struct volume *v,
			const char *node_id, struct list *tracked);
#endif
