/* blame.h - tells a version's own failures from those of its surroundings. Pure.
 *
 * Nothing is stored for that: the tasks show whether a dependency is down, or the version ran
 * better on another node. A cause that they do not show counts against the version, until the
 * version works again. A reboot is no failure in the first place (task_ended_by_itself).
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_BLAME_H
#define SB_APPLETS_MANAGER_HISTORY_BLAME_H
#include "applets/manager/orchestrate/last_good.h"

/* Like last_good_bake_status, without the failures that have another cause. While that cause lasts,
 * the version neither fails nor works, so its revisions keep their outcomes. */
struct bake_status blame_bake_status(struct pass *turn, const struct service *s, int64_t since_ns);
#endif
