/* repository.h - runs restic on the repository of the job's order. I/O; an error ends the job.
 *
 * If a file cannot be read, the job deletes its snapshot. At the disk's reserve (room.h), it frees
 * what it has taken. A lock that a power cut has left is removed when that host next writes to the
 * repository, and by other hosts after 30 minutes. A restore ignores locks.
 *
 * restic's container has the host's network, a read-only root, and only the job's files, which a
 * backup mounts read-only. It has the capability `DAC_OVERRIDE`; for a restore also `CHOWN`,
 * `FOWNER`, `FSETID`, `SETFCAP` and `MKNOD`. The password and the credentials reach it through its
 * standard input, so `docker inspect` and the worker's disk have neither.
 *
 * The process that starts it, `swarmbox transfer`, has the daemon's rights. The engine must run as
 * root.
 */
#ifndef SB_APPLETS_TRANSFER_REPOSITORY_H
#define SB_APPLETS_TRANSFER_REPOSITORY_H
#include "applets/runner/outside.h"
#include "applets/transfer/backup/restic_output.h"
#include "applets/transfer/job/job.h"
#include "model/restic.h"

struct job_volumes;

/* The caller zeroes it, and sets `job`. */
struct repository_client {
	struct job *job;
	struct outside_program restic; /* what all runs share */
	struct labels options; /* for their -o */
	struct restic_output output; /* of the last run */
	int own_folder_fd;
};

/* Waits for this host's other jobs with that repository. Returns an empty folder for the job. */
const char *repository_open(struct repository_client *repository, struct job_volumes *volumes);
/* Runs a command, whose fixed words precede `more`; it must succeed. mounts: as in struct
 * outside_program; only a fetch may write to them. Removes stale locks, and creates a missing
 * repository as enum restic_verb says. */
struct restic_report repository_run(struct repository_client *repository, const char *words,
				    struct strings more, struct labels mounts);
/* Fails if the last run's lock stays and cannot be deleted; restic itself only warns of that. */
void repository_check_unlocking(struct repository_client *repository);
#endif
