/* mount_users.h - finds the services that mount a volume. Pure.
 *
 * The state indexes only a volume's tasks. So the first call in a pass builds an index of all
 * services.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_MOUNT_USERS_H
#define SB_APPLETS_MANAGER_MOUNTS_MOUNT_USERS_H
#include "applets/manager/pass/pass.h"

/* Returns true if the service may have data on a node. s may be NULL. */
bool mount_users_have_data(const struct service *s);
/* Returns one of the services of which any replica mounts the volume, or NULL. */
const struct service *mount_users_find(struct pass *pass, const char *name);
/* For each service that mounts the volume, returns the task that it would create, if that task
 * would be pinned to the volume. The list holds const struct task *, in the pass's arena. */
struct list mount_users_tasks(struct pass *pass, const char *name);
/* Returns true if the volume has local data that would be left unused because a service mounts it
 * with NFS or another driver. */
bool mount_users_strand(struct pass *pass, const struct volume *v);
/* Returns true if a task that is pinned to one of the volumes named in `set` does not mount `tie`,
 * a host path that other tasks need. */
bool mount_users_do_without(struct arena *a, const struct state *s, const struct strings *set,
			    const struct volume *tie);
#endif
