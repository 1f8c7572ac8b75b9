/* job_volumes.h - finds the order's volumes on this host. I/O; an error ends the job.
 *
 * The order is the managers' instruction for this job. A sandboxed job cannot ask the engine, and
 * the engine may have lost or replaced a volume. So a job finds all folders first, and trusts only
 * the mark beside each, a file with version counters (marks.h). A user's folder is presented like a
 * volume (folders.h). Calls job/, manifest/ and lib/runner.
 */
#ifndef SB_APPLETS_TRANSFER_JOB_VOLUMES_H
#define SB_APPLETS_TRANSFER_JOB_VOLUMES_H
#include "applets/daemon/transfer/job/job.h"
#include "base/map.h"

/* What the engine says about one of the order's volumes. */
struct job_volume {
	const char *root; /* its folder or single file; NULL: it has none that we can copy */
	/* The path beside which the volume's mark, the file with its version counters, is stored.
	 * For a volume with a device, this is the folder on which the device is mounted. NULL if
	 * the data is not on this host. */
	const char *place;
	uint64_t identity; /* the identity (disks.h) of the folder with its data */
	/* If the volume's folder is a link: its generation, read before `identity`, so that
	 * marks_is_torn can detect a replacement in between. */
	uint64_t generation;
	/* Why the job must not touch its data (job_check_path), or NULL. Only a check or a list
	 * goes on without the data. */
	const char *unseen;
	/* The host's folder that the volume binds, or NULL. marks.h treats it like a link's target.
	 * Such a volume has a root and is not foreign only in a job that unpacks an archive. */
	const char *device;
	int exists;
	int is_foreign; /* it has a device or a driver, or is neither a folder nor a file */
	int is_file; /* it is a regular file; or it is missing, and about to become one */
	int is_covered; /* a container's mount hides its folder (job/container_mounts.h) */
	/* A running container that mounts it; only for TRANSFER_RESTORE and TRANSFER_CLEAR. */
	const char *user;
	/* a mount point below the volume's folder, or NULL; set only for TRANSFER_RESTORE,
	 * TRANSFER_CLEAR and the sender of a move */
	const char *inner_mount;
};

struct job_volumes {
	struct job *job;
	struct job_volume *items; /* one for each of the order's volumes; see job_volumes_find */
	struct map link_targets; /* place -> the folder to which it is a link */
	int is_unconfined; /* the host has SELinux, but its engine does not use it */
	int locked_fd; /* see marks_settle; -1: none */
	const char *records; /* DATA/folders, as an absolute path */
	/* why this node could not put a copy in place of the volumes (obstacles.h), or NULL */
	const char *obstacle;
	struct strings expected_files; /* see folders_expect_file */
};

/* Reads the engine's description of a volume; about may be NULL. */
struct job_volume job_volumes_read(struct job_volumes *volumes, const struct json *about);
/* Asks the engine about all of the order's volumes, while the job may still do so. */
void job_volumes_find(struct job_volumes *volumes);
/* Finds one volume for a job that only compares it with a manifest. That comparison detects a wrong
 * folder by its inode, so the engine is asked only if the usual folder lacks the version counter
 * that the managers expect. */
struct job_volume job_volumes_find_marked(struct job_volumes *volumes, const char *name);
/* Fails if a container has mounted something on or in the folder. Call it before the job is
 * confined. */
void job_volumes_refuse_container_mount(struct job *job, const char *folder);
/* Fails if the volume has an inner_mount. A move would copy that disk into a plain folder, and
 * new content would carry the mount into the folder that is kept aside, and later deleted. */
void job_volumes_refuse_mount(const struct job_volume *v);
/* Describes any volume or folder of this host; a user's folder gets the shape of a volume that
 * binds it. Call it while the job may still ask the engine. */
struct job_volume job_volumes_describe(struct job_volumes *volumes, const char *name);
/* Returns why new content could not replace the volume or folder, or NULL. Call it while the job
 * may still ask the engine. */
[[nodiscard]] const char *job_volumes_find_fixture(struct job_volumes *volumes, const char *name);
/* Returns one of the order's volumes. Fails if it has a device or a driver. */
const struct job_volume *job_volumes_get(struct job_volumes *volumes, const char *name);
#endif
