/* job_volumes.h - the order's volumes, as the engine describes them. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_JOB_VOLUMES_H
#define SB_APPLETS_TRANSFER_JOB_VOLUMES_H
#include "applets/transfer/job.h"

/* What the engine says about one of the order's volumes. */
struct job_volume {
	const char *root; /* its folder; NULL: it has none that we can copy */
	const char *place; /* where it has its mark: also the folder on which its
					 * device is mounted; NULL: its data is not on this host */
	uint64_t identity; /* of the folder that has its data */
	uint64_t generation; /* of a link: that of its mark before identity was read */
	const char *unseen; /* why the job must not touch its data (job_check_path), or
					 * NULL. Only a check or a list goes on without the data */
	int exists;
	int is_foreign; /* it has a device or a driver */
	const char *user; /* name of a running container that mounts it; known only
					 * for TRANSFER_RESTORE and TRANSFER_CLEAR */
};

/* Reads the engine's description of a volume; about may be NULL. */
struct job_volume job_volumes_read(const struct json *about);
/* Returns the containers that mount the volume, all or the running ones, and then NULL. */
const struct json **job_volumes_users(const char *name, int all);
/* Returns the name of a container in that list. */
const char *job_volumes_user_name(const struct json *container);
/* Asks the engine about all of the order's volumes, while the job may still do so. */
void job_volumes_find(void);
/* Returns one of them. Fails if it has a device or a driver. */
const struct job_volume *job_volumes_get(const char *name);
#endif
