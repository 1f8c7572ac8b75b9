/* moved_folders.h - lets a former spec follow a checkout that the user has moved since. Pure.
 *
 * The spec names the old paths. An engine would create these again, and the task would start empty.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_MOVED_FOLDERS_H
#define SB_APPLETS_MANAGER_MOUNTS_MOVED_FOLDERS_H
#include "applets/manager/state/state.h"

/* If one of the spec's folders is gone, and its project now has another path for it, changes the
 * spec to that path. The spec's ties (host paths without data, model/persistent.h) are then
 * changed, too. Edits the mounts in place, so `former` must be a deep copy. `now` is the service's
 * current spec, or NULL. */
void moved_folders_follow(struct arena *a, const struct state *s, const struct service_spec *now,
			  struct service_spec *former);
#endif
