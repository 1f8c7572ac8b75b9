/* group_slots.h - creates and removes the tasks of a sidecar group's member (group_tasks.h). Pure.
 *
 * The service pass's `group` may be NULL.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_SLOTS_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_SLOTS_H
#include "applets/manager/pass/service_pass.h"

/* Starts a task for a replica that would not restart by itself, if its sidecar group needs one.
 * Otherwise updates the tasks' group_volumes. Call it before restart_slot. */
void group_slots_reconcile(struct service_pass *sc, struct slot *slot);
/* Gives a replicated service the same slot numbers as the group's lead service. Returns false if
 * the service must choose its own. */
bool group_slots_follow_lead(struct service_pass *sc);
#endif
