/* folder_deletion.h - deletes a folder that the swarm owns (model/project.h). I/O; an error ends
 * the job.
 *
 * This is the only code that deletes a folder's present files. It never leaves the project's own
 * folder: it refuses any other path, a symbolic link on the way, and a mount within the folder.
 */
#ifndef SB_APPLETS_TRANSFER_FOLDER_DELETION_H
#define SB_APPLETS_TRANSFER_FOLDER_DELETION_H

struct job_volumes;

/* Deletes the folder with its old data and its record of files from releases, and the folders above
 * it that become empty. Its version counters stay until folders_forget. Call it before the job is
 * sandboxed. */
void folder_deletion_run(struct job_volumes *volumes, const char *name);
#endif
