/* single_file.h - copies and restores a volume that is one file. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_SINGLE_FILE_H
#define SB_APPLETS_TRANSFER_SINGLE_FILE_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct job;
struct job_volumes;

/* Calls folders_expect_file if the manifest has the volume as a single file; or if it lacks the
 * volume, and the managers know it as one. */
void single_file_expect(struct job_volumes *volumes, const char *name, struct slice manifest);
/* As marks_replace, for a file. Keeps no displaced content that equals the entry of a copy, which
 * may be NULL. */
void single_file_replace(struct job_volumes *volumes, const char *place,
			 const struct manifest_entry *e);
/* Returns the name under which a backup's fetch stages that volume in a slot's folder. */
const char *single_file_name(struct job *job, const char *volume);
/* For TRANSFER_RESTORE in a slot's folder. Returns 0 unless that fetch has staged the volume as a
 * single file, with the host's own ids. Else it puts the file in its place. */
int single_file_place(struct job_volumes *volumes, const char *name);
/* Copies a file durably, with its owner, mode and time. */
void single_file_copy(struct job *job, const char *from, const char *to);
#endif
