/* in_place_slot.h - what a node must know to keep a task (model/in_place.h): the user's wish, whether it
 * may restart the task alone, and whether the task waits for other services. Pure.
 *
 * A slot rests if a user has stopped it, or if its container has ended for good. If its task must
 * leave its node, it gets no successor until the next wish to start.
 *
 * A container that is down keeps its reservations and host ports. An update of such a service fails
 * if a new container restarts or turns unhealthy.
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_IN_PLACE_SLOT_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_IN_PLACE_SLOT_H
#include "applets/manager/pass/service_pass.h"

/* Returns the newest wish for the service or the slot, which may have no tasks; or NULL. */
const struct desired_container *in_place_slot_desired_state(const struct service_pass *sc,
							    const struct slot *slot);
/* Returns 1 if the slot rests, as far as its newest task knows. */
int in_place_slot_is_at_rest(const struct slot *slot);
/* Returns 1 if a wish to start, or a twin (CAUSE_TWIN), needs a new task, because the slot's last
 * task is gone. */
int in_place_slot_needs_task(struct service_pass *sc, const struct slot *slot);
/* Returns task.may_restart_alone for a task of the service. */
int in_place_slot_may_restart_alone(const struct service_pass *sc, const struct task *t);
/* Return 1 for an autonomous node, and for such a node while it is down. n: may be NULL. */
int autonomy_applies(const struct state *s, const struct node *n);
int autonomy_is_absent(const struct state *s, const struct node *n);
/* Returns the absent node for which a task of the service waits, or NULL. The task has no node
 * yet, and can get no other; or it is global, and no node runs its service. Roll-outs skip it. */
const struct node *autonomy_awaited_node(struct pass *turn, const struct service *s,
					 const struct task *t);
/* Brings the slot's tasks up to date. Call it after all loops that replace tasks. */
void in_place_slot_reconcile(struct service_pass *sc, struct slot *slot);
#endif
