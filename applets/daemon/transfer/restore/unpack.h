/* unpack.h - writes the last complete copy from a block store into a volume. I/O; an error ends the
 * job.
 *
 * A task must never start on half of a copy. So new content is written beside the volume
 * (mirror.h), or taken from what a move has prepared there (precopy.h), and only then takes the
 * volume's place (marks_replace). A fetch from a backup may have prepared the content in another
 * way (direct_restore.h, single_file.h).
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_UNPACK_H
#define SB_APPLETS_TRANSFER_RESTORE_UNPACK_H
#include "base/slice.h"

struct blocks;
struct job_volumes;
struct manifest_entry;

/* Returns 1 if a volume must be unpacked from its copy, because the engine has lost it. `manifest`
 * is that of this node's last copy. */
int unpack_is_needed(struct job_volumes *volumes, struct slice manifest);
/* Records in the transfer's staging folder, the working directory, that the later restore must keep
 * the volume's content and only update its version counters. */
void unpack_stage_keeping(void);
/* Carries out TRANSFER_RESTORE: replaces the content of the transfer's single volume by the last
 * complete copy. `manifest` is the result of blocks_open. */
void unpack_volumes(struct job_volumes *volumes, struct blocks *blocks, struct slice manifest);

/* These two functions and unpack_replace are steps of unpack_volumes, for content from another
 * source. unpack_find_target creates and finds the volume, before the job is confined.
 * unpack_settle_target then calls marks_settle, and refuses a volume that is newer than the
 * order. */
void unpack_find_target(struct job_volumes *volumes, const char *name);
void unpack_settle_target(struct job_volumes *volumes);
/* Makes the folder or file of marks_fresh the volume's content. `file` is NULL for a folder. For a
 * single file it is the file's entry, which only a copy needs to fill in. `warning` is for the
 * node's log, or NULL. */
void unpack_replace(struct job_volumes *volumes, const char *root,
		    const struct manifest_entry *file, const char *warning);
#endif
