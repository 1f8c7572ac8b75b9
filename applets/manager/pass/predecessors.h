/* predecessors.h - the ending tasks that a stop-first task waits for, on any node. Pure.
 *
 * These are the older tasks of its slot. A single replica also succeeds the tasks that were scaled
 * away, and removed tasks that write where it does, as after a rename: on NFS, its own node would
 * not see them.
 *
 * This wait ends with the predecessor's time to stop (model/stop_time.h), so that one hanging
 * container does not keep a service down. The wait without a limit is the node's own
 * (worker/tasks/one_writer.h).
 *
 * The wait also ends when the predecessor's node is down. On the same node, a hanging stop holds
 * the new task for at least a minute.
 *
 * Neither limit applies to the only writer of a network volume (sole_writer.h).
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_PREDECESSORS_H
#define SB_APPLETS_MANAGER_PASS_PREDECESSORS_H
#include "applets/manager/pass/service_pass.h"

/* Returns the removed task that a single replica must wait for longest, or NULL. */
const struct task *predecessors_find_removed(const struct pass *turn, const struct service *s);
/* Returns why the tasks of s must get no node yet, or NULL: another service hands a volume or
 * folder over to it, and that service's old task runs on until its replacement is prepared. This
 * wait has no limit. s may be NULL. */
const char *predecessors_explain_handover(const struct pass *turn, const struct service *s);
/* Returns false if that function gives NULL for each service. It costs as much as one call. */
bool predecessors_may_hand_over(const struct state *state);
/* Returns 1 if such a task has no prepared replacement, so that its service may yet fail to hand
 * the volume over. The old tasks of s must then run on, too. */
int predecessors_may_keep_volume(const struct pass *turn, const struct service *s);
/* Returns until when the slot's task t waits at most, which may be past; 0 if it has no
 * predecessor. Makes the pass check the service again in time. */
int64_t predecessors_await(struct service_pass *sc, const struct slot *slot, const struct task *t);
/* Returns a status text for a task that has waited longer than a usual stop takes; else NULL. */
const char *predecessors_explain(const struct pass *turn, const struct task *t);
#endif
