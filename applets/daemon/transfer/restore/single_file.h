/* single_file.h - copies and restores a volume that is one file. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_SINGLE_FILE_H
#define SB_APPLETS_TRANSFER_SINGLE_FILE_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct job;
struct job_volumes;

/* Calls folders_expect_file if the manifest has the volume as a single file; or if it lacks the
 * volume, and the managers know it as one. */
void single_file_expect(struct job_volumes *volumes, const char *name, struct slice manifest);
/* Works like marks_replace, for a file. The old file is not kept if it equals `e`, the entry of a
 * copy. `e` may be NULL. */
void single_file_replace(struct job_volumes *volumes, const char *place,
			 const struct manifest_entry *e);
/* Returns the file name under which a fetch from a backup stores a single-file volume in the
 * transfer's staging folder. */
const char *single_file_name(struct job *job, const char *volume);
/* Carries out TRANSFER_RESTORE if a fetch from a backup has left the volume as a single file, with
 * the host's own user ids, in the staging folder (the working directory): moves the file into
 * place. Returns false otherwise. */
int single_file_place(struct job_volumes *volumes, const char *name);
/* Copies a file durably, with its owner, mode and time. */
void single_file_copy(struct job *job, const char *from, const char *to);
#endif
