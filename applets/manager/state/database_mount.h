/* database_mount.h - recognises a database by its service's settings. Pure. */
#ifndef SB_APPLETS_MANAGER_STATE_DATABASE_MOUNT_H
#define SB_APPLETS_MANAGER_STATE_DATABASE_MOUNT_H
#include "applets/lib/model/service.h"

/* Returns a writable mount with a source in which the service surely keeps a database, or nullptr:
 * by the path of a known server, by PGDATA, or because the service has a dump. */
const struct mount *database_mount_find(const struct service_spec *spec);
#endif
