/* unpack.h - writes a slot's last whole copy into a volume. I/O; an error ends the job.
 *
 * A task must never start on half of a copy. So new content is written beside the volume
 * (mirror.h), or taken from what a move has prepared there (precopy.h), and only then takes the
 * volume's place (marks_replace). A backup's fetch may have staged the content in another way
 * (direct_restore.h, single_file.h).
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_UNPACK_H
#define SB_APPLETS_TRANSFER_RESTORE_UNPACK_H
#include "base/slice.h"

struct blocks;
struct job_volumes;

/* Returns 1 if the engine has lost a volume that has been copied. manifest: this node's last. */
int unpack_is_needed(struct job_volumes *volumes, struct slice manifest);
/* Notes in the working directory, a slot's folder, that a volume which is to get this slot keeps
 * its content, and only gets its mark. */
void unpack_stage_keeping(void);
/* Carries out TRANSFER_RESTORE: replaces the order's one volume by the last whole copy. */
void unpack_volumes(struct job_volumes *volumes, struct blocks *blocks);
#endif
