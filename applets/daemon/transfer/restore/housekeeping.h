/* housekeeping.h - the jobs that move no data: they check, clear and remove volumes. I/O; an error
 * ends the job.
 *
 * Each job first refuses a volume whose mark, the file with its version counters, is newer than the
 * managers' order: those managers do not know that data.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_HOUSEKEEPING_H
#define SB_APPLETS_TRANSFER_RESTORE_HOUSEKEEPING_H

struct job_volumes;

/* Carries out TRANSFER_CHECK. Fails unless each volume's version counters show that it has the
 * newest data that the managers know, or later data. */
void housekeeping_check(struct job_volumes *volumes);
/* Carries out TRANSFER_CLEAR. A user's device or single file keeps its content. */
void housekeeping_clear(struct job_volumes *volumes);
/* Carries out TRANSFER_REMOVE. A host's folder keeps its files unless the order has deletes_files;
 * the node only forgets the folder. */
void housekeeping_remove(struct job_volumes *volumes);
/* Empties the only volume that the managers' order names. `root` is the volume's folder or file, as
 * returned by restore_target_outdated. */
void housekeeping_empty(struct job_volumes *volumes, const char *name, const char *root);
#endif
