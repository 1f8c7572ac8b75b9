/* release_versions.h - the versions in a project's `releases`. I/O; an error ends the job.
 *
 * A version (model/project.h) belongs to the revisions that mount it, and not to the volume's past.
 * Its folder has the time at which it became whole, so a newer file in it is a task's work.
 */
#ifndef SB_APPLETS_TRANSFER_RELEASE_VERSIONS_H
#define SB_APPLETS_TRANSFER_RELEASE_VERSIONS_H
#include "applets/daemon/transfer/job/job.h"

/* Notes that the version in which the path lies is whole now. Does nothing for other paths.
 * is_edited: it has got a file that a task had changed before. */
void release_versions_seal(struct job *job, int top_fd, const char *path, int is_edited);
/* Returns the versions of single files that tasks have changed, sorted. */
struct strings release_versions_edited(struct job *job, const char *releases);
/* Removes the versions that are not kept, unless a task has changed a file of theirs. */
void release_versions_prune(struct job *job, const char *releases, const struct strings *kept);
/* Gives the volume's next content, durably, all files of the present versions that it lacks. */
void release_versions_carry(struct job *job, const char *releases, const char *next);
#endif
