/* private.h - shared by the files of this folder (volume_control.h has the list). Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_PRIVATE_H
#define SB_APPLETS_MANAGER_VOLUMES_PRIVATE_H
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/volumes/set_store.h"
#include "applets/manager/volumes/volume_control.h"
#include "applets/lib/model/settings.h"

/* Schedules a check of all volumes for that time. Does nothing if at_ns is 0. */
static inline void volume_control_wake(struct volume_control *c, int64_t at_ns)
{
	if (at_ns && (!c->all_due_ns || at_ns < c->all_due_ns))
		c->all_due_ns = at_ns;
}

/* Returns an event about the volume for set_store_submit, with the members filled in that only the
 * leader knows. */
struct set_event inventory_event(struct volume_control *c, struct pass *pass,
				 enum set_event_kind kind, const char *volume);
/* Writes what nodes have reported. Returns true if more must follow in the next pass. */
bool inventory_run(struct volume_control *c, struct pass *pass);
/* Returns true if the node has sent a whole list that inventory_run has yet to write. */
bool inventory_is_unread(const struct volume_control *c, const char *node_id);
/* Returns a node whose list of volumes the leader still waits for, because the node may hold data
 * that the state lacks; or NULL. If that wait has a time limit, schedules a pass for its end. */
const struct node *inventory_awaited(struct volume_control *c, struct pass *pass);
#endif
