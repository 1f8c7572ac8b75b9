/* simple_routers.h - parses Traefik's labels as 0.2 did, for from_level_1.c. Pure.
 *
 * Today's parser would give a service of that time different and additional routes. So the service
 * keeps its old routes until its next deploy, and this parser never changes.
 */
#ifndef SB_APPLETS_MANAGER_MIGRATE_SIMPLE_ROUTERS_H
#define SB_APPLETS_MANAGER_MIGRATE_SIMPLE_ROUTERS_H
#include "applets/lib/model/service.h"

/* Returns the texts of the routes of all routers, in a. Returns none if one router has no route,
 * because another could take its requests. */
struct strings simple_routers_convert(struct arena *a, const struct service_spec *spec);
#endif
