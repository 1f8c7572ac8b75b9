/* projects.h - the records of projects, and their own folders (model/project.h). Pure. Only for the
 * API.
 *
 * docs/reference/api.md describes the requests that read. `compose up` keeps its record with
 * these:
 *
 * - `POST /swarm/projects/{name}?version=N`, `DELETE`: Replaces or removes the record. A new one
 *   has the version 0.
 * - `POST /swarm/projects/{name}/files?node=NODE-ID`: Like `stage` in archive.h, with a release as
 *   its input; `lib/model/release.h` has the format. With `any=1`, another node will do if that
 *   one does not meet the body's `Constraints`.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PROJECTS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PROJECTS_H
#include "applets/manager/api/private.h"

/* GET /swarm/projects: all records, without their files. */
[[nodiscard]] enum api_outcome projects_list(struct call *c);
/* GET, POST (with ?version, 0 for a new record) and DELETE of /swarm/projects/NAME. GET adds
 * "HasOldContainers" while tasks have RETENTION_KEPT. A POST with ?up=1 ends that retention. */
[[nodiscard]] enum api_outcome projects_inspect(struct call *c);
[[nodiscard]] enum api_outcome projects_store(struct call *c);
[[nodiscard]] enum api_outcome projects_remove(struct call *c);
/* GET /swarm/projects/NAME/files: the result of the checks of unfit_files.h for the project's
 * folder on the hosts. */
[[nodiscard]] enum api_outcome projects_files(struct call *c);
/* POST /swarm/projects/NAME/files: sends a release's files to the node ?node (TRANSFER_RELEASE).
 * With ?any=1, another node will do if that one does not meet the body's "Constraints". */
[[nodiscard]] enum api_outcome projects_deliver(struct call *c);
#endif
