/* restic_client.h - runs restic on the repository of the job's order. I/O; an error ends the job.
 *
 * If a file cannot be read, the job deletes its snapshot. At the disk's reserve (room.h), it frees
 * what it has taken. The job has the daemon's rights, and the engine must run as root.
 *
 * restic's container has the host's network, a read-only root, and only the job's files, which a
 * backup mounts read-only. It has the capability DAC_OVERRIDE, and for a restore also CHOWN,
 * FOWNER, FSETID, SETFCAP and MKNOD. The password and the credentials are passed on its standard
 * input, so they appear neither in `docker inspect` nor on the worker's disk.
 *
 * A lock that a power cut has left is removed when the same host next writes to the repository, or
 * by another host after 30 minutes. A restore ignores locks.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_BACKUP_RESTIC_CLIENT_H
#define SB_APPLETS_DAEMON_TRANSFER_BACKUP_RESTIC_CLIENT_H
#include "applets/lib/runner/tool.h"
#include "applets/daemon/transfer/backup/restic_output.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/lib/model/restic.h"

struct job_volumes;

/* The caller zeroes it, and sets `job`. */
struct restic_client {
	struct job *job;
	struct tool_program restic; /* the settings that all runs share */
	struct labels options; /* the values of restic's option -o */
	struct restic_output output; /* the output of the last run */
	int own_folder_fd;
	const char *beside; /* a fetch's folder on another disk (direct_restore.h), or NULL */
	int beside_fd; /* the open descriptor of `beside` */
};

/* Waits for this host's other jobs with that repository. Returns an empty folder for the job. */
const char *restic_client_open(struct restic_client *repository, struct job_volumes *volumes);
/* Runs restic with `words` followed by `more`, and fails the job if restic fails. `mounts` is as in
 * struct tool_program; only a fetch may write to them. Removes stale locks, and creates a missing
 * repository where enum restic_verb says so. */
struct restic_report restic_client_run(struct restic_client *repository, const char *words,
				       struct strings more, struct labels mounts);
/* Fails because `forget` has left a snapshot. */
[[noreturn]] void restic_client_fail_undeleted(void);
/* Fails if the lock of restic's last run is still in the repository and cannot be deleted. restic
 * itself only warns of such a lock. */
void restic_client_check_unlocking(struct restic_client *repository);
#endif
