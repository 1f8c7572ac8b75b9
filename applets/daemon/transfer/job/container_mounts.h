/* container_mounts.h - finds the file systems that containers have mounted on their binds. I/O.
 *
 * Through a bind with shared propagation, a container's mount appears on the host, as rclone's
 * does. Such a mount is not part of the folder's data, and hides what the folder contains there. It
 * may outlast its container, hang while the container is frozen, or refuse even root. So nothing
 * here accesses it.
 *
 * The kernel does not record who made a mount. So each start of a container that may mount writes a
 * note with the host's mounts at its shared binds. A later mount there is attributed to a container
 * if it is FUSE or in memory. Any other type is treated as a disk of the host, unless it is
 * directly on the bind: otherwise a container that mounted it would be stopped again and again. The
 * note is in the runtime folder, so a reboot removes it. It is ignored while the mounts under the
 * bind differ from the noted ones, as they do after a disk has vanished.
 *
 * This guess may be wrong, so a mount that may have data must always be reported
 * (volume_users.h).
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
	/* the identity of the bind's folder if the mount is directly on it, or else 0 */
	uint64_t identity;
	uint32_t mode, uid, gid; /* those of the bind's folder, for a mount point in a copy */
	uint64_t mount_id, device; /* device is 0 if the mount shows only a part of a file system */
};

/* Zeroed, it has no mounts. */
struct container_mounts {
	struct list notes; /* private */
	struct list found; /* as of the last call; read it through container_mounts_list */
	int table_fd; /* the kernel's table of mounts, if there are notes */
	uint32_t changes; /* the number of changes of the mounts that the calls have seen */
};

/* Reads the notes that record the host's mounts at shared binds (see above). Call it first in each
 * job. The next three functions also work after the job has dropped its rights. */
void container_mounts_begin(struct job *job);
/* Returns the containers' present mounts, as struct container_mount. */
struct list container_mounts_list(struct job *job);
/* Returns the mount, made by a container, on which the file `name` in the folder fd lies; or NULL.
 * Follows a symbolic link only if fd is AT_FDCWD. */
const struct container_mount *container_mounts_find(struct job *job, int fd, const char *name);
/* Returns the first mount of a container at or below a path without links, or NULL. */
const struct container_mount *container_mounts_find_within(struct job *job, const char *path);

/* Returns the sources, without links, of the binds with shared propagation in the engine's
 * description of a container. */
struct strings container_mounts_shared_binds(struct job *job, const struct json *container);
/* Writes the note for a shared bind's source, with the host's mounts and the folder's identity.
 * Does nothing if a container's mount is already there. */
void container_mounts_expect(struct job *job, const char *source, uint64_t identity);
/* Deletes the recorded host mounts of the shared binds that have neither a container nor a
 * container's mount. */
void container_mounts_prune(struct job *job);
/* Deletes the recorded host mounts of the shared binds within a folder, so that its present mounts
 * count as the host's. */
void container_mounts_forget(struct job *job, const char *folder);
#endif
