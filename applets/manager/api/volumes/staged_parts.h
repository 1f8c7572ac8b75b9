/* staged_parts.h - imports several uploaded archives into a project: all, or none. Pure. Only for
 * the API.
 *
 * A part is one volume, folder or database dump that the client has uploaded ("staged") to a node.
 * Each part is checked like a single import (archive.h), and becomes a restore request in the
 * project's backup repository. From there on, it takes the steps of a restore
 * (backups/restore_steps.h). model/sequence_answer.h has the bodies.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_STAGED_PARTS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_STAGED_PARTS_H
#include "applets/manager/api/private.h"

/* GET /swarm/projects/NAME/data, also with ?origin=1 */
[[nodiscard]] enum api_outcome staged_parts_read(struct call *c);
/* POST /swarm/projects/NAME/data. With ?try=1, it only answers with the plan. If that has anything
 * under Shared or Risks, the real request needs ?yes=1. */
[[nodiscard]] enum api_outcome staged_parts_put(struct call *c);
#endif
