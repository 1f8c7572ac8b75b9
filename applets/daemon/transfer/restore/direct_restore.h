/* direct_restore.h - restores a folder that may be larger than the node's own disk. I/O; an error
 * ends the job (job.h).
 *
 * restic writes the files beside the folder, and a rename puts them in its place. So they need
 * space only once, and only on the folder's disk. The working directory is the transfer's staging
 * folder in DATA/copies, called its slot.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_RESTORE_DIRECT_RESTORE_H
#define SB_APPLETS_DAEMON_TRANSFER_RESTORE_DIRECT_RESTORE_H
#include <stdbool.h>

struct job_volumes;

/* Creates a folder for restic's files beside the folder `name`, and returns its path, in the job's
 * arena. It is removed with the transfer's staging folder. Returns NULL if the engine remaps users,
 * because the files must then pass through the staging folder. */
const char *direct_restore_begin(struct job_volumes *volumes, const char *name);
/* Prepares `tree`, which is inside the folder from direct_restore_begin, as the next content of the
 * folder `name`. */
void direct_restore_stage(struct job_volumes *volumes, const char *name, const char *tree);
/* Carries out TRANSFER_RESTORE if direct_restore_stage has prepared the volume for this transfer:
 * moves the content into place. Returns false otherwise. */
bool direct_restore_place(struct job_volumes *volumes, const char *name);
#endif
