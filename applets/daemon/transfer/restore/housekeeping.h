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
/* Carries out TRANSFER_REMOVE. Without deletes_files, a folder is only forgotten. */
void housekeeping_remove(struct job_volumes *volumes);
/* Replaces the content of the order's only volume by an empty one. `root` is the result of
 * restore_target_outdated. */
void housekeeping_empty(struct job_volumes *volumes, const char *name, const char *root);
#endif
