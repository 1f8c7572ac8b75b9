/* vanished.h - folders that a user has deleted, moved or emptied, as after a CI job. Pure.
 *
 * The host is still there, but no new container could use the folder as it is now. Stopping the
 * running container would only turn a lost folder into an outage. So the container keeps running,
 * as under Compose, while each new start waits for the data.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_VANISHED_H
#define SB_APPLETS_MANAGER_MOUNTS_VANISHED_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* Returns true if the folder has vanished from the host h. h may be NULL. */
bool vanished_is_holder(const struct volume_holder *h);
/* Returns a task that should run, and still runs on the vanished folder of v's home; or NULL. */
const struct task *vanished_find_task(const struct state *s, const struct volume *v);
/* Returns true if t should run, and still runs on the vanished folder of v's home. */
bool vanished_is_task(const struct volume *v, const struct task *t);
#endif
