/* simple_routers.h - Traefik's labels as 0.2 has read them, for from_level_1.c. Pure.
 *
 * Today's reading would give a service of that time other routes, and more. So the service keeps
 * these until its next deploy, and this reading never changes.
 */
#ifndef SB_APPLETS_MANAGER_MIGRATE_SIMPLE_ROUTERS_H
#define SB_APPLETS_MANAGER_MIGRATE_SIMPLE_ROUTERS_H
#include "applets/lib/model/service.h"

/* Returns the texts of the routes of all routers, in a. Returns none if one router has no route,
 * because another could take its requests. */
struct strings simple_routers_convert(struct arena *a, const struct service_spec *spec);
#endif
