/* backup_job.h - carries out TRANSFER_BACKUP (model/restic.h). I/O; an error ends the job (job.h).
 *
 * A backup must open without swarmbox, so restic writes it (repository.h), from plain files of one
 * moment (shadow.h). Calls restore/ and the folders below it.
 *
 * The job starts containers, so no sandbox could limit it. Its note is a struct restic_report.
 */
#ifndef SB_APPLETS_TRANSFER_BACKUP_JOB_H
#define SB_APPLETS_TRANSFER_BACKUP_JOB_H
#include "model/session.h"

struct capture;
struct repository_client;

void backup_job_run(struct capture *capture);

/* For that function. x: the job's own order, which these adapt. folder: of repository_open. */
struct restic_report backup_save(struct capture *capture, struct repository_client *repository,
				 struct transfer *x, const char *folder);
void backup_fetch(struct capture *capture, struct repository_client *repository, struct transfer *x,
		  const char *folder);
#endif
