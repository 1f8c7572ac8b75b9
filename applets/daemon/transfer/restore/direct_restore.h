/* direct_restore.h - restores a folder that may be larger than the node's own disk. I/O; an error
 * ends the job (job.h).
 *
 * restic writes the files beside the folder, and a rename puts them in its place. So they need room
 * only once, and only on the folder's disk. The working directory is the slot's folder.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_RESTORE_DIRECT_RESTORE_H
#define SB_APPLETS_DAEMON_TRANSFER_RESTORE_DIRECT_RESTORE_H
#include <stdbool.h>

struct job_volumes;

/* Returns a new folder for restic's files, in the job's arena; it is removed with the slot. NULL:
 * the engine remaps users, so the files must pass through the slot. */
const char *direct_restore_begin(struct job_volumes *volumes, const char *name);
/* Makes `tree`, which lies in that folder, the next content of `name`. */
void direct_restore_stage(struct job_volumes *volumes, const char *name, const char *tree);
/* Carries out TRANSFER_RESTORE if direct_restore_stage has staged the volume in this slot: moves
 * the content into place. Returns false otherwise. */
bool direct_restore_place(struct job_volumes *volumes, const char *name);
#endif
