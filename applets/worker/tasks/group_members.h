/* group_members.h - starts and stops the tasks of a group in order: owners, and the guests that
 * share something with their containers (model/share.h). Pure.
 *
 * The managers replace a guest whose owner has ended. The node stops it by itself, too, because
 * it knows first, and may have no manager: a guest in a dead namespace only seems to work. If the
 * owner restarts in place, a guest that may do so follows it.
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_GROUP_MEMBERS_H
#define SB_APPLETS_WORKER_GROUP_MEMBERS_H
#include "applets/worker/tasks/tasks.h"

/* Returns 1 if the task must not be created or started yet; its status then says why. Fails a task
 * whose owner will never be there. */
int group_members_hold_task(struct worker_tasks *tasks, struct worker_task *t);
/* Returns which owner the task waits for, valid in this step; or NULL. */
const char *group_members_explain_wait(struct worker_tasks *tasks, const struct worker_task *t);
/* Adds its owners' containers to t, a shallow copy of a task that is no longer held. */
void group_members_fill_request(struct worker_tasks *tasks, struct task *t);
/* Returns the task that has the addresses at which t is reached: an owner, or t itself. */
const struct task *group_members_addressee(struct worker_tasks *tasks, const struct task *t);
/* Stops the guests in the namespaces of a task that must stop. Returns 1 while some still run. */
int group_members_hold_owner(struct worker_tasks *tasks, struct worker_task *owner);
/* Stops the guests of a container that was started again: it has new namespaces. */
void group_members_owner_restarted(struct worker_tasks *tasks, struct worker_task *owner);
/* Call it before t gets that spec. Restored managers may give a guest that has started another
 * owner; it must then stop, as it is in the namespaces of the former. */
void group_members_reassign(struct worker_tasks *tasks, struct worker_task *t,
			    const struct task *next);
/* Returns 1 if the end of the task's container may be that of its owner's processes, of which the
 * node hears a moment later: then it is too early to call it a failure. */
int group_members_may_be_killed(const struct worker_task *t, const struct container *c);
/* Returns 1 if the container of an ended task keeps Podman from removing its owner's. */
int group_members_block_removal(struct worker_tasks *tasks, const struct worker_task *t);
/* Gives a task that is about to end for its owner the cause of that. */
void group_members_explain_end(struct worker_task *t);
/* Once in each step: stops guests whose owner ends, and queues the tasks that wait. */
void group_members_run(struct worker_tasks *tasks);
#endif
