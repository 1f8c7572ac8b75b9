/* backup_run.h - saves the parts of one repository in the current backup run. Pure.
 *
 * The problem. A run saves many parts (volumes, folders, dumps, images, the state) on many hosts.
 * If one host is down, the other parts must still be saved, but the run must not be recorded as
 * complete.
 *
 * The design. The repository lists each part that the run should save (struct offsite_run), and
 * finishes ("closes") each one with a snapshot or with an error. Volumes and dumps come first, in
 * the order of capture_order.h, then images. The swarm's state is saved after all other
 * repositories, so its snapshot lists theirs. Maintenance follows (maintenance.h).
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_BACKUP_RUN_H
#define SB_APPLETS_MANAGER_BACKUPS_BACKUP_RUN_H
#include "applets/manager/backups/private.h"

/* Takes the present run's next step. Call it for the state's repository last. */
void backup_run_step(struct backup_pass *backups, struct repository *r);
/* Processes the result of r's job, which has taken a local snapshot, saved data to the destination,
 * or tested the destination. */
void backup_run_take_result(struct backup_pass *backups, struct repository *r,
			    const struct restic_report *in);
#endif
