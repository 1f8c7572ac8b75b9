/* job.h - what all subjects of a job share: the order, the memory, the engine and the disk. I/O.
 *
 * A job may be killed at any moment, and its data may be larger than the node's memory or disk. So
 * it replaces a file in one step (manifest_file.h), keeps large arrays in files (spill.h), and
 * leaves room on each disk (room.h). An error ends it (job_fail.h). Calls manifest/ and lib/runner.
 */
#ifndef SB_APPLETS_TRANSFER_JOB_H
#define SB_APPLETS_TRANSFER_JOB_H
#include "applets/lib/runner/job_fail.h"
#include "applets/lib/runner/runner.h"
#include "applets/daemon/transfer/job/container_mounts.h"
#include "applets/daemon/transfer/job/owners.h"
#include "applets/lib/model/lineage.h"
#include "applets/lib/model/session.h"
#include "applets/lib/step/step.h"

struct dir;
struct dir_entry;

/* launch.c sets the fields up to `progress_fd`, and the runner's engine_path. */
struct job {
	struct effect_transfer order;
	const char *folder;		/* DATA/copies */
	const char *frozen_link;	/* see freezer_freeze */
	struct owners owners;		/* of the files that the job reads or writes next */
	int progress_fd;		/* a backup's socket to the daemon, or -1 */
	struct arena arena;
	struct runner runner;
	struct container_mounts container_mounts;
	const char *unfinished;		/* a folder to remove after a failure, or NULL */
	struct api_client *upload;	/* see engine_store_abandon; or NULL */
	const char *note;		/* for the node's log after a success, or NULL */
	int is_frozen, is_in_slot;
	int may_use_reserve;		/* of room.h */
	/* For room.c. A disk is known by its size: the subvolumes of btrfs have their own ids. */
	uint64_t manager_disk_bytes, manager_reserve_bytes;
};

/* Fails if fd's disk is almost full, because the node's log needs room, too. fd may be -1. */
void job_check_room(struct job *job, int fd);
/* Writes to a file, after job_check_room. */
void job_write(struct job *job, int fd, struct slice bytes);
/* Like dir_next, but fails if reading does. A folder that could not be opened has no names. */
int job_next_name(struct dir *d, const char *path);
/* Fails if the entry of a walk has an error. */
void job_check_entry(const struct dir_entry *e);
/* Removes a folder with its content, as far as possible. Works outside a job, too. */
void job_remove_tree(const char *path);

/* Makes DATA/copies the working directory. */
void job_enter_copies(struct job *job);
/* Returns the refusal if the path means another file to the engine (io/host_root.h), else NULL. A
 * container that merely cannot check it keeps its copies and backups, and `health` says so. Call it
 * before the job is confined. */
const char *job_check_path(struct job *job, const char *path);
/* Fails with that refusal, unless it is NULL. */
void job_refuse_unseen(const char *refusal);
/* Sends a line of progress to progress_fd, unless the last one is recent. */
void job_progress(struct job *job, const char *text);
#endif
