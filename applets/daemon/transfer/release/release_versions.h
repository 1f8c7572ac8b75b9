/* release_versions.h - the versions in a project's `releases`. I/O; an error ends the job.
 *
 * A version (model/project.h) is a subfolder with one state of the files that a service
 * bind-mounts. It belongs to the revisions that mount it, and not to the volume's history. Its
 * folder's modification time is the time at which it became complete, so any newer file in it was
 * written by a task.
 */
#ifndef SB_APPLETS_TRANSFER_RELEASE_VERSIONS_H
#define SB_APPLETS_TRANSFER_RELEASE_VERSIONS_H
#include "applets/daemon/transfer/job/job.h"

/* Records that the version that contains the path is complete now. Does nothing for other paths.
 * is_edited means that the version received a file that a task had changed earlier. */
void release_versions_seal(struct job *job, int top_fd, const char *path, int is_edited);
/* Returns the versions of single files that tasks have changed, sorted. */
struct strings release_versions_edited(struct job *job, const char *releases);
/* Removes the versions that are not kept, unless a task has changed a file of theirs. */
void release_versions_prune(struct job *job, const char *releases, const struct strings *kept);
/* Durably adds to the volume's next content all files of the present versions that it lacks. */
void release_versions_carry(struct job *job, const char *releases, const char *next);
#endif
