/* removed_service.h - the netmap's record of a removed service whose tasks still run. Pure.
 *
 * The nodes need the tasks' addresses until the open requests have finished. The record has nothing
 * else, because a new service may take the names, virtual IPs, ports and routes at once.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_REMOVED_SERVICE_H
#define SB_APPLETS_MANAGER_DISPATCH_REMOVED_SERVICE_H
#include "applets/lib/net/netmap.h"
#include "applets/manager/state/state.h"

/* Fills the empty netmap record *map with those tasks of the removed service's last record that
 * have not ended. The tasks are marked as closed, so they receive no new requests. Without such
 * tasks, *map stays empty. Allocates in a. */
void removed_service_fill(struct arena *a, const struct state *s, const char *last_record,
			  struct netmap *map);
/* Returns true for a record that removed_service_fill has filled. */
bool removed_service_is_in(const struct netmap *map);
#endif
