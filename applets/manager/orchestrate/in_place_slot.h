/* in_place_slot.h - tends tasks that restart in place (model/in_place.h). Pure.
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
/* Brings the slot's tasks up to date. Call it after all loops that replace tasks. */
void in_place_slot_reconcile(struct service_pass *sc, struct slot *slot);
#endif
