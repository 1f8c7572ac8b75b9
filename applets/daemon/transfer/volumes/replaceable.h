/* replaceable.h - decides whether new content may replace a volume that is a single file. I/O.
 *
 * Such a file is often a program's settings, which the user edits, so the volume's version counters
 * do not prove that it is unchanged. The file is *replaceable* if the swarm has its content
 * elsewhere: the last copy included it, or it equals a copy, as in a second checkout of the
 * project. The node then notes the file's modification time, so that a later edit is detected. A
 * task's start removes the note.
 *
 * Each function takes the volume's `place`, the path beside which the node keeps its records of the
 * volume (job_volumes.h).
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_VOLUMES_REPLACEABLE_H
#define SB_APPLETS_DAEMON_TRANSFER_VOLUMES_REPLACEABLE_H
#include "applets/daemon/transfer/manifest/manifest.h"
#include "applets/daemon/transfer/volumes/job_volumes.h"

/* Notes that the file at `path`, which is or will be the volume, may be replaced as long as its
 * modification time stays the same. */
void replaceable_note(struct job_volumes *volumes, const char *place, const char *path);
void replaceable_forget(struct job_volumes *volumes, const char *place);
/* Returns the modification time that replaceable_note has stored, in Unix ns, or 0 if there is no
 * note. */
int64_t replaceable_read(struct job_volumes *volumes, const char *place);
/* Returns true if there is a note, and the file at `path` has not changed since. */
bool replaceable_is_unchanged(struct job_volumes *volumes, const char *place, const char *path);
/* Returns true if both the path and the entry are regular files, with the same bytes. */
bool replaceable_equals(struct job *job, const char *path, const struct manifest_entry *e);
/* Returns true if the existing file prevents the order from bringing this volume, whose name is the
 * file's path. Notes the file if it is replaceable. A fetch may not yet have the content to
 * compare, and then leaves the decision to the next job. Call it before the job is confined. */
bool replaceable_is_in_the_way(struct job_volumes *volumes, const char *place, const char *name);
#endif
