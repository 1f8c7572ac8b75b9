/* placement.h - reports a service's placement in the API (project_placement/affinity.h). Pure. */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PLACEMENT_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PLACEMENT_H
#include "applets/manager/api/private.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/volumes/failover_forecast.h"

/* Returns a read-only struct pass, which the functions of affinity.h need in order to read the
 * state. It is created once for each request. */
struct pass *placement_view(struct call *c);
/* Returns the input for a failover forecast. pass: from placement_view. The result is valid until
 * the step ends. */
struct failover_site placement_site(const struct api_context *context, struct pass *pass);
/* Returns the member "SwarmboxPlacement" as JSON text, in the call's arena; or the empty slice for
 * a service without settings that depend on the host. */
struct slice placement_member(struct call *c, const struct service *s);
#endif
