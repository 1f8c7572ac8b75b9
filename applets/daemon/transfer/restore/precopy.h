/* precopy.h - unpacks a move's draft while the tasks still run. I/O; an error ends the job.
 *
 * The tasks are stopped during a move's final copy and its unpacking. So the target first unpacks a
 * draft, which is not a consistent snapshot, into a folder beside each volume. After the final
 * copy, it writes only the differences into that folder, which then replaces the volume's
 * content.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_PRECOPY_H
#define SB_APPLETS_TRANSFER_RESTORE_PRECOPY_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct blocks;
struct job;
struct job_volumes;

/* Creates the folder DATA/copies/move.SLOT, where SLOT is the name of the transfer's staging
 * folder. It tells the daemon that this move may leave files for precopy_sweep. The working
 * directory must be DATA/copies. */
void precopy_note_move(struct job *job);
/* Returns the folder in which a move prepares the content of a volume's root. */
const char *precopy_folder(struct job_volumes *volumes, const char *root);
/* Returns true if a move has a precopy_folder for the transfer's volume with this index. The
 * working directory must be DATA/copies. */
bool precopy_has_begun(struct job *job, uint32_t index);
/* Carries out a TRANSFER_RESTORE with is_precopy: unpacks the files that were sent while the tasks
 * ran into each volume's precopy_folder. */
void precopy_unpack(struct job_volumes *volumes, struct blocks *blocks);
/* Writes the final copy into the folder for the volume's new content (marks_fresh). If the
 * precopy_folder exists, it starts from those files. Returns a warning, or NULL. */
const char *precopy_finish(struct job_volumes *volumes, struct blocks *blocks, const char *root,
			   struct manifest_reader from);
/* Removes what a move has unpacked, unless a job has locked slot_folder, the move's block store.
 * `note` is the folder from precopy_note_move. Runs outside a job. The blocks are kept for the next
 * attempt, unless the move ran out of space. */
void precopy_sweep(const char *note, const char *slot_folder);
#endif
