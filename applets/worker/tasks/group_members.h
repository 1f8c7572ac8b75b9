/* guests.h - tasks whose containers share something with those of their owners (model/share.h).
 * Pure.
 *
 * The managers replace a guest whose owner has ended. The node stops it by itself, too, because it
 * knows first, and may have no manager: a guest in a dead namespace only seems to work.
 */
#ifndef SB_APPLETS_WORKER_GROUP_MEMBERS_H
#define SB_APPLETS_WORKER_GROUP_MEMBERS_H
#include "applets/worker/private.h"

/* Returns 1 if the task must stop because a namespace of its container has ended. */
int guests_has_lost_owner(const struct worker_task *t);
/* Returns 1 if the task must not be created or started yet; its status then says why. Fails a task
 * whose owner will never be there. */
int guests_hold_task(struct worker *w, struct worker_task *t);
/* Adds its owners' containers to t, a shallow copy of a task that guests_hold_task has let go. */
void guests_fill_request(struct worker *w, struct task *t);
/* Returns the task that has the addresses at which t is reached: an owner, or t itself. */
const struct task *guests_addressee(struct worker *w, const struct task *t);
/* Stops the guests in the namespaces of a task that must stop. Returns 1 while some still run. */
int guests_hold_owner(struct worker *w, struct worker_task *owner);
/* Stops the guests of a container that was started again: it has new namespaces. */
void guests_owner_restarted(struct worker *w, struct worker_task *owner);
/* Call it before t gets that spec. Restored managers may give a guest that has started another
 * owner; it must then stop, as it is in the namespaces of the former. */
void guests_reassign(struct worker *w, struct worker_task *t, const struct task *next);
/* Returns 1 if the end of the task's container may be that of its owner's processes, of which the
 * node hears a moment later: then it is too early to call it a failure. */
int guests_may_be_killed(const struct worker_task *t, const struct container *c);
/* Returns 1 if the container of an ended task keeps Podman from removing its owner's. */
int guests_block_removal(struct worker *w, const struct worker_task *t);
/* Gives a task that is about to end for its owner the cause of that. */
void guests_explain_end(struct worker_task *t);
/* Once in each step: stops guests whose owner ends, and queues the tasks that wait. */
void guests_run(struct worker *w);
#endif
