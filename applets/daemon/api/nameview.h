/* nameview.h - shows a project's containers under Compose's names. Pure.
 *
 * In the engine, a task's container is called SERVICE.SLOT.TASK-ID, because a slot (a replica's
 * number) may have several containers at once. Clients of swarmbox's socket see the slot's current
 * container under Compose's name, and all other containers under the engine's name. These functions
 * translate requests and answers like those of netview.h, and use the same struct netview.
 * applets/manager/api/engine_routing.h handles requests that refer to a container by name.
 *
 * An event may be older than the struct netview, and may arrive before the worker knows its
 * container. So the name in an event is derived from the container's labels, and is the same for
 * all containers of a slot.
 */
#ifndef SB_APPLETS_DAEMON_API_NAMEVIEW_H
#define SB_APPLETS_DAEMON_API_NAMEVIEW_H
#include "applets/daemon/api/netview.h"

/* Returns the JSON text of a client's filters, for the engine. The filter `name` of a list of
 * containers also selects by Compose's names. The filter `container` of events is left to
 * nameview_event. */
struct slice nameview_filters(const struct netview *v, enum netview_kind kind,
			      struct slice filters);
/* Returns the inspection of a container or a network, or a list of containers, for the client. */
struct slice nameview_answer(const struct netview *v, struct slice body);
/* Returns a line of /events for a client with these filters, or an empty slice if they omit it. */
struct slice nameview_event(struct arena *a, struct slice filters, struct slice line);
#endif
