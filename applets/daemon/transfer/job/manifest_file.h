/* manifest_file.h - a manifest as a file, which ends with the manifest's digest. I/O; an error ends
 * the job (job.h). */
#ifndef SB_APPLETS_DAEMON_TRANSFER_JOB_MANIFEST_FILE_H
#define SB_APPLETS_DAEMON_TRANSFER_JOB_MANIFEST_FILE_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct job;

/* The files in the folder of a stored copy, DATA/copies/SLOT: */
#define STORED_COPY  "manifest" /* the manifest of the last complete copy */
#define STORED_DRAFT "draft" /* what a move read while its task ran; blocks may be missing */
/* an empty file: a move ran out of space, so its blocks can be removed */
#define STORED_FULL "full"
/* the copy's version counters, generation and step, in the format of marks.h */
#define STORED_STEP "./step"

struct manifest_file {
	struct slice manifest; /* the manifest; only an empty header if is_whole is 0 */
	int is_whole; /* 0: the file is missing or damaged */
};

struct manifest_file manifest_file_read(struct job *job, const char *path);
/* Frees the manifest. The struct may also be all zero. */
void manifest_file_done(struct manifest_file *s);
/* Replaces the file `name` in the folder by the manifest and its digest, atomically and durably. */
void manifest_file_write(int folder_fd, const char *name, struct slice manifest);
#endif
