/* from_level_6.h - what 0.7 must find in a service, as long as it may lead again. Pure. */
#ifndef SB_APPLETS_MANAGER_MIGRATE_FROM_LEVEL_6_H
#define SB_APPLETS_MANAGER_MIGRATE_FROM_LEVEL_6_H
#include <stdbool.h>
#include "applets/lib/model/service.h"

/* Returns true if 0.7 leaves all of Traefik's routers to such a service, unless a deploy has given
 * the service has_new_nodes. */
bool from_level_6_may_be_traefik(const struct service_spec *spec);
#endif
