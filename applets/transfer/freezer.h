/* freezer.h - stops the containers that write to volumes. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_FREEZER_H
#define SB_APPLETS_TRANSFER_FREEZER_H

/* Freezes the order's writers. Meanwhile frozen_link points to the first cgroup's control file, and
 * links with the endings ".1", ".2" to the others, so that the daemon can thaw the containers if
 * the job is killed. */
void freezer_freeze(void);
/* Thaws the containers, if the link exists. Works outside a job, too. */
void freezer_thaw(const char *link);
#endif
