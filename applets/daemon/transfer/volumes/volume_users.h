/* volume_users.h - finds the containers that use a volume or a user's folder, also those outside
 * the swarm. I/O; an error ends the job.
 *
 * Most of these ask the engine, so call them while the job may still do that.
 */
#ifndef SB_APPLETS_TRANSFER_VOLUME_USERS_H
#define SB_APPLETS_TRANSFER_VOLUME_USERS_H
#include "applets/daemon/transfer/job/job.h"

/* Returns the containers that mount the volume, all or the running ones, and then NULL. */
const struct json **volume_users_list(struct job *job, const char *name, int all);
/* Returns the name of a container in that list. */
const char *volume_users_name(struct job *job, const struct json *container);
/* Returns true if a container of the engine's list binds the folder, or something below it. */
bool volume_users_binds(struct job *job, const struct json *container, const char *name);
/* Prepares for the mounts that a container with shared binds may make (job/container_mounts.h).
 * Call it before the container starts. `container` may be NULL. */
void volume_users_expect_mounts(struct job *job, const struct json *container);
/* Returns true if a running task has write access on or in the mount, and has not opted out of
 * backups for it. A bind that expects a container's mount counts only if the mount may be a
 * disk. */
bool volume_users_write_to_mount(struct job *job, const struct container_mount *m);
#endif
