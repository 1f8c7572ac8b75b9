/* volume_options.h - finds volumes whose driver or options differ from their mount's. Pure.
 *
 * An engine applies a mount's driver and options only when it creates the volume, and gives no
 * warning if the volume exists with different ones. The returned warnings are allocated in `a`.
 * They show no option, because it may contain a password.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_VOLUME_OPTIONS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_VOLUME_OPTIONS_H
#include "applets/manager/state/state.h"

/* For a deploy: returns a warning for each mount whose volume differs on some node. */
struct strings volume_options_of_spec(struct arena *a, const struct state *s,
				      const struct service_spec *spec);
/* For `health`: returns a warning if a task of the service runs without the driver or the options
 * that it asks for, or a node's disk has the data instead; else NULL. */
const char *volume_options_of_tasks(struct arena *a, const struct state *s,
				    const struct service *service);
#endif
