/* placement.h - what the API says of a service's place (project_placement/affinity.h). Pure. */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PLACEMENT_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PLACEMENT_H
#include "applets/manager/api/private.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/volumes/failover_forecast.h"

/* Returns the view for the questions of affinity.h. One view serves a whole request. */
struct pass *placement_view(struct call *c);
/* Returns what a forecast needs, with that view. It is valid as long as the turn. */
struct failover_site placement_site(const struct api_context *turn, struct pass *view);
/* Returns the member "SwarmboxPlacement" as JSON text, in the call's arena; or the empty slice for
 * a service without needs. */
struct slice placement_member(struct call *c, const struct service *s);
#endif
