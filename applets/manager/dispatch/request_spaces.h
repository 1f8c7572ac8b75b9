/* request_spaces.h - computes the id of each service's request log (routes/request_log.h). Pure.
 *
 * A log's id has two parts. The first part, the "space", identifies the revision history of the
 * service's project or stack. The second part is derived from the service's name. So the logs
 * outlast `down` and a new service id, and are deleted with the history. Each history has a record
 * in the netmap, which keeps the nodes from deleting the logs in its space.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_REQUEST_SPACES_H
#define SB_APPLETS_MANAGER_DISPATCH_REQUEST_SPACES_H
#include "applets/manager/state/revisions.h"

/* Returns the id of the service's request log, allocated in a or borrowed. For a service without a
 * revision history, that is the service's own id. */
const char *request_spaces_log_of(struct arena *a, const struct state *s,
				  const struct service *service);
/* If `id` is the netmap record of a revision history, returns the id of a request log that belongs
 * to that history, allocated in a. Otherwise returns NULL. */
const char *request_spaces_log_of_record(struct arena *a, const struct state *s, const char *id);
/* Adds the id of the netmap record of r's revision history to `due`, the records to rebuild. */
void request_spaces_mark(const struct revision *r, struct map *due);
#endif
