/* backup_job.h - carries out TRANSFER_BACKUP (model/restic.h). I/O; an error ends the job (job.h).
 *
 * A backup must be readable without swarmbox, so restic writes it (restic_client.h), from a
 * consistent snapshot in plain files (staging.h). Calls restore/, images/ and the folders below it.
 *
 * The job starts containers, so no sandbox could limit it. Its result note is a struct
 * restic_report.
 */
#ifndef SB_APPLETS_TRANSFER_BACKUP_JOB_H
#define SB_APPLETS_TRANSFER_BACKUP_JOB_H
#include "applets/lib/model/session.h"

struct capture;
struct job;
struct restic_client;

void backup_job_run(struct capture *capture);
/* Carries out the fetch of a TRANSFER_EXPORT. Returns a folder that has only the file or folder
 * that the client wants; the daemon removes it. */
const char *backup_job_fetch_for_client(struct capture *capture);

/* The steps that backup_job_run and backup_job_fetch_for_client call. `x` is the job's own copy of
 * its order, which the steps modify. `folder` is the result of restic_client_open. */
struct restic_report backup_save(struct capture *capture, struct restic_client *repository,
				 struct transfer *x, const char *folder);
void backup_fetch(struct capture *capture, struct restic_client *repository, struct transfer *x,
		  const char *folder);
/* Call it before backup_fetch. Returns the volumes that should be empty (the order's `vacant` list)
 * but contain data. If there are any, it has prepared the staging folder so that the restore
 * replaces nothing, and the fetch is finished. */
struct strings backup_fetch_keep_data(struct capture *capture, struct transfer *x);
const char *backup_fetch_inside(struct capture *capture, struct restic_client *repository,
				const struct transfer *x);
/* Carries out RESTIC_COPY from a restic snapshot. */
struct restic_report backup_fetch_copy(struct restic_client *repository, const struct transfer *x);
/* These four steps of a backup job need no restic repository. */
struct restic_report backup_save_capture(struct capture *capture, struct transfer *x);
void backup_load_dump(struct job *job, const struct transfer *x);
struct restic_report backup_restore_test_copy(struct job *job, const struct transfer *x);
struct restic_report backup_restore_test_tail(struct job *job, const struct transfer *x);

/* Returns a new folder for a RESTIC_COPY, inside the transfer's staging folder. The daemon removes
 * it when no order from the managers refers to that staging folder. */
const char *backup_restore_test_folder(struct job *job, const struct transfer *x);
/* Returns the engine's description of the task's container, or NULL. */
const struct json *backup_load_inspect(struct job *job, const char *task_id);

#endif
