/* replace.h - the one procedure that replaces a slot's task: prepare, then switch. Pure.
 *
 * The problem: a registry may be down, an image pruned, a node full. If the old task stopped first,
 * each of these would be an outage.
 *
 * So a replacement is first *staged* (task.replaces): it gets a node, and that node pulls its image
 * and creates its container. If it fails or finds no node, the old task runs on, and
 * UpdateStatus.Unprepared has the cause. Otherwise the two switch:
 *
 * - With stop-first, the old task is told to stop. Its ports and reservations have counted as free.
 * - With start-first, the replacement starts, and restart.c stops the old task when the new one
 *   serves. A replacement with the same spec needs no staging for that.
 *
 * A staged task is neither active nor among slot.tasks, so the other loops, the volumes and the
 * groups ignore it. If it needs what the old task must give up first, such as a volume, it is only
 * a preflight (task.is_trial): its container never starts, and a new task follows on its node.
 *
 * Four reasons lead here, and each pass derives them again (find_need in replace.c):
 *
 * - The task is outdated. update.c begins that replacement, and chooses when to switch.
 * - The task must leave its node. It stops after REPLACE_LEAVE_NS even without a replacement,
 *   unless the target of its data is not ready (eviction_awaits_target), or its project is not
 *   (project_placement/live_migration.h). Its dependents stop first (pass/stop_order.h).
 * - Its node does not start it. A speculative task is staged on another node.
 * - rebalance.c brings it back to the node of its project.
 *
 * docs/reference/services.md and nodes.md have the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_REPLACE_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_REPLACE_H
#include "applets/manager/pass/service_pass.h"

#define REPLACE_LEAVE_NS (300 * SECOND_NS)
#define REPLACE_STALL_NS (120 * SECOND_NS) /* the time that a node has to start a task */

struct group;

/* Returns false if the service's updates must ignore start-first, because two tasks must not use
 * any of these at once: a replica's own volume, a copied volume, a database's volume, a network
 * volume with one writer, a fixed address, or a sidecar group's namespaces. `group` is the
 * service's sidecar group, or NULL. Uses only the pass's state and arena. */
bool replace_may_start_first(const struct pass *pass, const struct service *s,
			     const struct group *group);
/* Gives the slot a replacement. The slot must not be busy, and the transaction must have room for
 * slot->count + 2 changes. order: enum update_order. */
void replace_begin(struct service_pass *sc, struct slot *slot, int order);
/* The updater decides when to switch. Once replace_is_prepared returns true, it may call
 * replace_switch, which stops the slot's tasks for their replacement. That needs as much room in
 * the transaction as replace_begin. */
bool replace_is_prepared(struct service_pass *sc, const struct slot *slot);
void replace_switch(struct service_pass *sc, struct slot *slot);
/* Advances the replacement of a replica's task by any step that the updater does not take itself.
 * Call it after restart_slot. */
void replace_run(struct service_pass *sc, struct slot *slot);
/* Returns true if the task must end now, because its node is drained or no longer meets the
 * constraints, and it cannot wait for a replacement. */
bool replace_is_overdue(struct service_pass *sc, const struct slot *slot, const struct task *t);
/* Returns true if a task must keep running although its volume is ready to move: the rest of its
 * project is not ready, or a task that depends on it has not ended. */
bool replace_delays_move(struct service_pass *sc, const struct task *t);
/* Returns the replacement task that is being prepared for this replica, unless that task has ended;
 * else NULL. */
const struct task *replace_find_staged(const struct slot *slot);
#endif
