/* project_copy.h - GET /swarm/projects/NAME/copy: what a project's copy has and lacks, and the room
 * on its peer. Pure. Only for the API. docs/reference/api.md has the members. */
#ifndef SB_APPLETS_MANAGER_HEALTH_PROJECT_COPY_H
#define SB_APPLETS_MANAGER_HEALTH_PROJECT_COPY_H
#include "applets/manager/api/private.h"

[[nodiscard]] enum api_outcome project_copy_read(struct call *c);
#endif
