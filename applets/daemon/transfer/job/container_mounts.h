/* container_mounts.h - finds the file systems that containers have mounted on their binds. I/O.
 *
 * Through a bind with shared propagation, a container's mount shows on the host, as rclone's does.
 * Such a mount is no data of the folder, and hides what the folder has there. It may outlast its
 * container, hang while that is frozen, or refuse even root. So nothing here sends it a request.
 *
 * The kernel does not say who has made a mount. So each start of a container that may mount notes
 * the host's mounts at its shared binds. A later mount there is a container's if it is FUSE or in
 * memory. Any other type is the host's disk, unless it lies directly on the bind: a container that
 * has mounted it would be stopped without end. The note lies in the run folder, so a boot ends it.
 * It is void while the mounts under the bind differ from the noted ones: a disk that has vanished
 * has no such mounts.
 *
 * The guess may be wrong, so a mount that may have data must not go unreported (volume_users.h).
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_JOB_CONTAINER_MOUNTS_H
#define SB_APPLETS_DAEMON_TRANSFER_JOB_CONTAINER_MOUNTS_H
#include "applets/lib/model/table.h"

struct job;
struct json;

struct container_mount {
	const char *path; /* its mount point */
	const char *bind; /* the source of the shared bind */
	int may_be_disk; /* it is neither FUSE nor in memory */
	uint64_t identity; /* of the bind's folder, if the mount lies directly on that; else 0 */
	uint32_t mode, uid, gid; /* of that folder, for a mount point in a copy */
	uint64_t mount_id, device; /* device: 0 if it shows only a part of a file system */
};

/* Zeroed, it has no mounts. */
struct container_mounts {
	struct list notes; /* private */
	struct list found; /* as of the last call; read it through container_mounts_list */
	int table_fd; /* the kernel's table of mounts, if there are notes */
	uint32_t changes; /* read: of the mounts, as far as the calls have seen them */
};

/* Reads the notes. Comes first in each job; the next three also work in a confined job. */
void container_mounts_begin(struct job *job);
/* Returns the containers' present mounts, as struct container_mount. */
struct list container_mounts_list(struct job *job);
/* Returns the container's mount that has the file of that name in the folder fd, or NULL. Follows a
 * link only with AT_FDCWD. */
const struct container_mount *container_mounts_find(struct job *job, int fd, const char *name);
/* Returns the first such mount at or below a path without links, or NULL. */
const struct container_mount *container_mounts_find_within(struct job *job, const char *path);

/* Returns the sources, without links, of the binds with shared propagation in the engine's
 * description of a container. */
struct strings container_mounts_shared_binds(struct job *job, const struct json *container);
/* Notes the host's mounts at such a source, and its identity, unless it has a container's
 * already. */
void container_mounts_expect(struct job *job, const char *source, uint64_t identity);
/* Drops the notes of the binds that have neither a container nor its mount. */
void container_mounts_prune(struct job *job);
/* Drops the notes within a folder, so that its present mounts count as the host's. */
void container_mounts_forget(struct job *job, const char *folder);
#endif
