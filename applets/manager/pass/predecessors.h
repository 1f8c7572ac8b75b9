/* predecessors.h - the ending tasks that a stop-first task waits for, on any node. Pure.
 *
 * These are the older tasks of its slot. A single replica also waits for tasks that were scaled
 * away, and for removed tasks that write to the same place, as after a rename: on NFS, its own node
 * would not see them.
 *
 * This wait ends after the predecessor's time to stop (model/stop_time.h), so that one hanging
 * container does not keep a service down. Only the node itself waits without a limit
 * (worker/tasks/one_writer.h).
 *
 * The wait also ends when the predecessor's node is down. On the same node, a hanging stop delays
 * the new task for at least a minute.
 *
 * Neither limit applies to the only writer of a network volume (sole_writer.h).
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_PREDECESSORS_H
#define SB_APPLETS_MANAGER_PASS_PREDECESSORS_H
#include "applets/manager/pass/service_pass.h"

/* Returns the removed task that a service with one replica must wait for longest before it starts,
 * or NULL. */
const struct task *predecessors_find_removed(const struct pass *pass, const struct service *s);
/* Returns why the tasks of s must get no node yet, or NULL: another service hands a volume or
 * folder over to it, and that service's old task runs on until its replacement is prepared. This
 * wait has no limit. s may be NULL. */
const char *predecessors_explain_handover(const struct pass *pass, const struct service *s);
/* Returns false if predecessors_explain_handover would return NULL for every service. It costs as
 * much as one call of that function. */
bool predecessors_may_hand_over(const struct state *state);
/* Returns true if a task that must hand a volume over to s has no prepared replacement, so that the
 * handover may still fail. The old tasks of s must then keep running, too. */
bool predecessors_may_keep_volume(const struct pass *pass, const struct service *s);
/* Returns the latest time until which t waits for earlier tasks to stop, which may be past; 0 if it
 * has no such task. Schedules another check of the service in time. */
int64_t predecessors_await(struct service_pass *sc, const struct slot *slot, const struct task *t);
/* Returns a status text for a task that has waited longer than a usual stop takes; else NULL. */
const char *predecessors_explain(const struct pass *pass, const struct task *t);
#endif
