/* project_disks.h - GET /swarm/projects/NAME/disks: what a project has on the hosts' disks. Pure.
 * Only for the API.
 *
 * lib/model/disk_answer.h describes the answer. With ?measure, the nodes are asked for the sizes,
 * which a later request shows. A name that the swarm does not know has no data and no images.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_DISKS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_DISKS_H
#include "applets/manager/api/private.h"

[[nodiscard]] enum api_outcome project_disks_read(struct call *c);
#endif
