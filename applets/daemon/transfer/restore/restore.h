/* restore.h - checks, fills, clears and removes volumes. I/O; an error ends the job.
 *
 * A task must never start on half of a copy. So new content is written beside the volume
 * (mirror.h), and then takes its place (marks_replace). The state is that of the volumes and the
 * blocks. Calls rights.c, capture/ and the folders below these.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_H
#define SB_APPLETS_TRANSFER_RESTORE_H
#include "applets/daemon/transfer/manifest/manifest.h"
#include "applets/lib/model/table.h"

struct blocks;
struct job;
struct job_volumes;

/* Returns 1 if the engine has lost a volume that has been copied. manifest: this node's last. */
int unpack_is_needed(struct job_volumes *volumes, struct slice manifest);
/* Returns the volume's name if the entry is the root of one of the order's volumes, else NULL. */
const char *unpack_volume_of(struct job *job, const struct manifest_entry *e);
/* Carries out TRANSFER_RESTORE: replaces the order's one volume by the last whole copy. */
void unpack_volumes(struct job_volumes *volumes, struct blocks *blocks);

/* Carries out a TRANSFER_RESTORE whose slot is ARCHIVE_FORMER. */
void displaced_bring_back(struct job_volumes *volumes);
/* Carries out TRANSFER_DISCARD, and returns the paths that it has deleted. */
struct strings displaced_discard(struct job_volumes *volumes);

/* Notes in DATA/copies, the working directory, that the slot may need precopy_sweep. */
void precopy_note_move(struct job *job);
/* Returns the folder in which a move prepares the content of a volume's root. */
const char *precopy_folder(struct job_volumes *volumes, const char *root);
/* Carries out TRANSFER_RESTORE with is_move: unpacks the draft into those folders. */
void precopy_unpack(struct job_volumes *volumes, struct blocks *blocks);
/* Fills the folder of marks_fresh, from what is ready if possible. Returns a warning, or NULL. */
const char *precopy_finish(struct job_volumes *volumes, struct blocks *blocks, const char *root,
			   struct manifest_reader from);
/* Outside a job: removes what a move has unpacked, unless a job has the slot's folder. The blocks
 * stay for the next attempt, if they have fitted. */
void precopy_sweep(const char *note, const char *slot_folder);

/* Creates a volume in the engine, unless it exists. options: of the local driver; may be NULL. */
void restore_target_create(struct job_volumes *volumes, const char *name,
			   const struct labels *labels, const struct labels *options);
/* Returns the volume's root if it needs the content of the order's generation; NULL if it has that.
 * Fails if the content cannot be replaced. Call marks_settle first. */
const char *restore_target_outdated(struct job_volumes *volumes, const char *name);
/* Creates the empty folder or file of marks_fresh for the order's one volume, and returns it. */
const char *restore_target_make_empty(struct job_volumes *volumes, const char *root);
/* Replaces the content by that. */
void restore_target_empty(struct job_volumes *volumes, const char *name, const char *root);
/* Each carries out the action of its name. */
void housekeeping_check(struct job_volumes *volumes);
void housekeeping_clear(struct job_volumes *volumes);
void housekeeping_remove(struct job_volumes *volumes);
#endif
