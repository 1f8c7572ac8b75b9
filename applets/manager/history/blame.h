/* blame.h - distinguishes a version's own failures from those of its environment. Pure.
 *
 * Nothing is stored for that: the tasks show whether a dependency is down, or the version ran
 * better on another node. A failure whose cause the tasks do not show is blamed on the version,
 * until the version works again. A reboot is not a failure in the first place
 * (task_ended_by_itself).
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_BLAME_H
#define SB_APPLETS_MANAGER_HISTORY_BLAME_H
#include "applets/manager/orchestrate/last_good.h"

/* Returns whether the service's current version works, like last_good_bake_status, but ignores
 * failures that a dependency or a host has caused. While that cause lasts, the version neither
 * fails nor works, so its revisions keep their outcomes. */
struct bake_status blame_bake_status(struct pass *pass, const struct service *s, int64_t since_ns);
#endif
