/* in_place_slot.h - the leader's part for tasks that restart in place (model/in_place.h). Pure.
 *
 * The problem: the node stops and starts such a task's container by itself, also while no manager
 * answers. So the task must carry all that the node needs for that decision: the desired state of
 * its container, whether it may restart alone (autonomy.h), and the services that it waits for.
 *
 * A user's stop or start is stored only in the service, which may have more tasks than one
 * transaction can change. Each pass copies it to the tasks for which it is due. A restart is due
 * for at most half of the serving replicas at a time, so that the service stays up.
 *
 * A slot rests if a user has stopped it, or if its container has ended for good. If its task must
 * leave its node, it gets no replacement until the next start.
 *
 * A container that is down keeps its reservations and host ports. An update of such a service fails
 * if a new container restarts or turns unhealthy.
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_IN_PLACE_SLOT_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_IN_PLACE_SLOT_H
#include "applets/manager/pass/service_pass.h"

/* Returns the newest desired state (start, stop or restart) of the service or the slot, or NULL.
 * The slot may have no tasks. */
const struct desired_container *in_place_slot_desired_state(const struct service_pass *sc,
							    const struct slot *slot);
/* Returns true if a user has stopped the replica or its container has ended for good, according to
 * its newest task. */
bool in_place_slot_is_at_rest(const struct slot *slot);
/* Returns true if the slot's last task is gone and a new one is needed, because a user has asked
 * for a start or another program has recreated the container (CAUSE_TWIN). */
bool in_place_slot_needs_task(struct service_pass *sc, const struct slot *slot);
/* Brings the slot's tasks up to date. Call it after all loops that replace tasks. */
void in_place_slot_reconcile(struct service_pass *sc, struct slot *slot);
#endif
