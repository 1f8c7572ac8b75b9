/* project_removal.h - lists and removes what the managers store of a project, for `compose
 * destroy` (stack/compose/destroy/destroy.h). Pure.
 *
 * The command removes services, volumes, networks, secrets and configs by their own requests. Each
 * request here is one transaction, and may be repeated.
 */
#ifndef SB_APPLETS_MANAGER_ROUTER_PROJECT_REMOVAL_H
#define SB_APPLETS_MANAGER_ROUTER_PROJECT_REMOVAL_H
#include "applets/manager/api/api.h"

struct call;

/* GET /swarm/projects/NAME/destroy answers with struct destroy_answer (model/disk_answer.h). With
 * ?backups=1, the project's backups are among the objects to remove. */
[[nodiscard]] enum api_outcome project_removal_list(struct call *c);
/* DELETE /swarm/projects/NAME/logins removes the logins and tokens that reach only this project,
 * and takes the project out of those that reach several. */
[[nodiscard]] enum api_outcome project_removal_revoke(struct call *c);
/* POST /swarm/projects/NAME/destroy removes the history and the record of a project that has no
 * services, and has the nodes delete its images (transfers/doomed_images.h). */
[[nodiscard]] enum api_outcome project_removal_finish(struct call *c);
#endif
