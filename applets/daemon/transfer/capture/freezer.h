/* freezer.h - pauses the containers that write to volumes. I/O; an error ends the job.
 *
 * The pause ("freeze") is usually short. But if a task keeps writing to files that had long been
 * unchanged, every file must be examined during the freeze. On tmpfs, each freeze reads all files.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_FREEZER_H
#define SB_APPLETS_TRANSFER_FREEZER_H

struct capture;

/* Freezes the containers that write to the job's volumes. Meanwhile the link job->frozen_link
 * points to the first cgroup's control file, and links with the endings ".1", ".2" to the others,
 * so that the daemon can thaw the containers if the job is killed. */
void freezer_freeze(struct capture *capture);
/* Thaws the containers that freezer_freeze has frozen, and lets other jobs freeze them. */
void freezer_release(struct capture *capture);
/* For use outside a job: thaws the containers that `link` (a job's frozen_link) points to, if that
 * link exists. */
void freezer_thaw(const char *link);
#endif
