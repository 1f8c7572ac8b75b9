/* saved_project.h - what `compose save` needs of the managers. Pure. Only for the API.
 *
 * model/sequence_answer.h has the bodies.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_SAVED_PROJECT_H
#define SB_APPLETS_MANAGER_API_VOLUMES_SAVED_PROJECT_H
#include "applets/manager/api/private.h"

/* POST /swarm/projects/NAME/export?node=NODE: works like the export of archive.h, but for several
 * volumes, folders and files that the project mounts, all read at one moment. */
[[nodiscard]] enum api_outcome saved_project_export(struct call *c);
/* POST /swarm/projects/NAME/secrets: answers with the secrets that carry files of the project's
 * read-only binds. With ?values=1, also with the other secrets of its services. */
[[nodiscard]] enum api_outcome saved_project_secrets(struct call *c);
#endif
