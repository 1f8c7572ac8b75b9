/* vanished.h - folders that a user has deleted, moved or emptied, as after a CI job. Pure.
 *
 * Their disk is still there, and no start could use what it has now. So a stop would only turn a
 * lost folder into an outage. A container that runs on one keeps running, as under Compose; each
 * start still waits for the data.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_VANISHED_H
#define SB_APPLETS_MANAGER_MOUNTS_VANISHED_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* Returns 1 for such a folder's holder. h may be NULL. */
int vanished_is_holder(const struct volume_holder *h);
/* Returns a task that should run, and still runs on the vanished folder of v's home; or NULL. */
const struct task *vanished_find_task(const struct state *s, const struct volume *v);
/* Returns 1 if t is such a task. */
int vanished_is_task(const struct volume *v, const struct task *t);
#endif
