/* rollback_mounts.h - what a rollback does with a service's mounts. Pure.
 *
 * The problem: a revision's spec has the mounts of its time. Since then the tasks have written
 * data, perhaps in another place, and a rollback must not start them on an outdated copy of it.
 *
 * So the data that the service writes stays as it is: an anonymous volume is carried over, and so
 * are the current settings for copies and backups. If the data has moved, the rollback is refused.
 * The files that a release has delivered are rolled back. Where no node can do that, as in a
 * checkout, the files stay, and a warning lists them.
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_ROLLBACK_MOUNTS_H
#define SB_APPLETS_MANAGER_HISTORY_ROLLBACK_MOUNTS_H
#include "applets/manager/api/private.h"

/* Adapts `spec`, which comes from the given revision, to the service's current mounts. `now` is the
 * current service, or NULL. Returns 0, or -1 after replying with an error. */
[[nodiscard]] int rollback_mounts_adapt(struct call *c, uint64_t revision,
					const struct service *now, struct service_spec *spec);
#endif
