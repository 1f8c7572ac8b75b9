/* project_inventory.h - all volumes and folders of a project or stack, mounted or not. Pure.
 *
 * Data outlives the services that have mounted it. So a volume's record stores which project has
 * created it, which stacks have mounted it, and where. project_data.h covers only the mounted data,
 * which decides where a project runs.
 *
 * Results are allocated in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_PROJECT_INVENTORY_H
#define SB_APPLETS_MANAGER_MOUNTS_PROJECT_INVENTORY_H
#include "applets/lib/model/disk_answer.h"
#include "applets/lib/model/volume.h"
#include "applets/manager/state/state.h"

struct inventory_item {
	const struct volume *volume;
	enum data_kind kind;
	struct strings mounts; /* "SERVICE:/path": the present ones, or else the last known */
	bool is_mounted; /* a service of the project mounts it now */
};

/* Returns the volumes and folders that the project has created or mounted, also after `down`:
 * struct inventory_item, sorted by name. Host paths that hold no data (ties, model/persistent.h)
 * are omitted. */
struct list project_inventory_list(struct arena *a, const struct state *s, const char *project);
/* Returns the project that has created the volume or folder. Returns NULL for a path of the host,
 * and for a volume that its users declare as external. */
const char *project_inventory_owner(struct arena *a, const struct volume *v);
/* Notes in v->mounts where the task's service mounts v. */
void project_inventory_note_mount(struct arena *a, const struct state *s, const struct task *t,
				  struct volume *v);
#endif
