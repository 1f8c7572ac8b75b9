/* project_copy.h - answers GET /swarm/projects/NAME/copy: what a project's copy includes and lacks,
 * and the free space on the copy's node. Pure. Only for the API. docs/reference/api.md lists the
 * members. */
#ifndef SB_APPLETS_MANAGER_HEALTH_PROJECT_COPY_H
#define SB_APPLETS_MANAGER_HEALTH_PROJECT_COPY_H
#include "applets/manager/api/private.h"

[[nodiscard]] enum api_outcome project_copy_read(struct call *c);
#endif
