/* group_members.h - starts and stops a service and its sidecars in the right order. Pure.
 *
 * The code calls the main container "owner", and a sidecar that shares something with it "guest"
 * (model/share.h).
 *
 * The managers replace a sidecar whose main container has ended. The node also stops it, because
 * the node knows first and may have no manager: a sidecar in a dead namespace only seems to work.
 * If the main container restarts in place, so does a sidecar that is allowed to.
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_GROUP_MEMBERS_H
#define SB_APPLETS_WORKER_GROUP_MEMBERS_H
#include "applets/worker/tasks/tasks.h"

/* Returns true if the task must not be created or started yet; its status then says why. Fails a
 * sidecar whose main container will never exist. */
bool group_members_hold_task(struct worker_tasks *tasks, struct worker_task *t);
/* Returns a text that names the main container for which the task waits, valid in this step; or
 * NULL. */
const char *group_members_explain_wait(struct worker_tasks *tasks, const struct worker_task *t);
/* Adds the main containers to t, a shallow copy of a sidecar's task that is ready to be created. */
void group_members_fill_request(struct worker_tasks *tasks, struct task *t);
/* Returns the task that has the addresses at which t is reached: a main container's task, or t
 * itself. */
const struct task *group_members_addressee(struct worker_tasks *tasks, const struct task *t);
/* Stops the sidecars in the namespaces of a task that must stop. Returns 1 while some still run. */
int group_members_hold_owner(struct worker_tasks *tasks, struct worker_task *owner);
/* Stops the sidecars of a container that has restarted, because it has new namespaces. */
void group_members_owner_restarted(struct worker_tasks *tasks, struct worker_task *owner);
/* Call it before t gets the spec `next`. Restored managers may give a started sidecar another main
 * container. The sidecar must then stop, because it is in the namespaces of the former one. */
void group_members_reassign(struct worker_tasks *tasks, struct worker_task *t,
			    const struct task *next);
/* Returns true if the sidecar may have been killed because its main container ended. The node
 * learns of that end a moment later, so it is too early to report a failure. */
bool group_members_may_be_killed(const struct worker_task *t, const struct container *c);
/* Returns true if an ended sidecar's container keeps Podman from removing the main container. */
bool group_members_block_removal(struct worker_tasks *tasks, const struct worker_task *t);
/* Sets the error text of a sidecar that is about to end because its main container has ended. */
void group_members_explain_end(struct worker_task *t);
/* Stops the sidecars whose main container is ending, and queues the waiting tasks. Call it once in
 * each step. */
void group_members_run(struct worker_tasks *tasks);
#endif
