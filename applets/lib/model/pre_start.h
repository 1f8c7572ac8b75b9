/* pre_start.h - the container of a pre_start step (model/hooks.h). Pure.
 *
 * A step inherits its service's settings, and stores only what differs from them. So it follows
 * each update of the service, and supports every setting of a task's spec.
 *
 * A step's own mounts, secrets and configs are stored in the service's lists, with targets below
 * pre_start_folder. So all code that places, sends, saves or checks a service's data also covers
 * the data of its steps. The node gives each container only its own entries.
 */
#ifndef SB_MODEL_PRE_START_H
#define SB_MODEL_PRE_START_H
#include "applets/lib/model/hooks.h"

/* Returns the folder of the step with this index, such as "/.pre_start/0", in a. */
const char *pre_start_folder(struct arena *a, uint32_t index);
/* Returns the path at which a container sees a target of the service's lists, borrowed; NULL if the
 * target belongs to another container. folder: the step's, or NULL for the service's container. */
const char *pre_start_path_in(const char *folder, const char *target);
/* Returns the mounts (struct mount) of one container, with the paths that it sees; in a. folder: as
 * for pre_start_path_in. */
struct list pre_start_mounts_in(struct arena *a, const char *folder, const struct list *mounts);

/* Returns the spec of a step's container, in a. It borrows from both arguments, and has no mounts,
 * secrets or configs. It has no container_spec if the step's overrides are invalid. */
struct task_spec pre_start_spec(struct arena *a, const struct task_spec *service,
				const struct hook *step);
/* Returns the struct task_spec of the service's container and of each valid step, in a. */
struct list pre_start_all_specs(struct arena *a, const struct task_spec *service);
/* Sets the step's variables and overrides, so that pre_start_spec gives the wanted settings. The
 * step must already have its image and its network. */
void pre_start_store(struct arena *a, const struct task_spec *service,
		     const struct task_spec *wanted, struct hook *step);
#endif
