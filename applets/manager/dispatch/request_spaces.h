/* request_spaces.h - names each service's request log (routes/request_log.h). Pure.
 *
 * The services of a stack or project share the space of its history, and a service's name chooses
 * its log there. So the logs outlast `down` and a new service id, and end with the history. Each
 * history has a record in the netmap, which keeps the nodes from deleting its space.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_REQUEST_SPACES_H
#define SB_APPLETS_MANAGER_DISPATCH_REQUEST_SPACES_H
#include "applets/manager/state/revisions.h"

/* Returns the id of the service's log, in a or borrowed. Without a history, it is the service's. */
const char *request_spaces_log_of(struct arena *a, const struct state *s,
				  const struct service *service);
/* Returns a log's id in the space of the history that has this record, in a; NULL if none has. */
const char *request_spaces_log_of_record(struct arena *a, const struct state *s, const char *id);
/* Adds the id of the record of r's history to `due`. */
void request_spaces_mark(const struct revision *r, struct map *due);
#endif
