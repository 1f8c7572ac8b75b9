/* stored.h - a manifest as a file, which ends with the manifest's digest. I/O; an error ends the
 * job (job.h). */
#ifndef SB_APPLETS_TRANSFER_STORED_H
#define SB_APPLETS_TRANSFER_STORED_H
#include "applets/daemon/transfer/format/manifest.h"

struct job;

/* In a slot's folder: */
#define STORED_COPY  "manifest" /* the last whole copy */
#define STORED_DRAFT "draft" /* what a move has read while its task ran; blocks may be missing */
#define STORED_FULL  "full" /* an empty file: a move has not fitted, so its blocks need not stay */
#define STORED_STEP  "./step" /* the copy's generation and step, in the format of a mark */

struct stored {
	struct slice manifest; /* at least its head */
	int is_whole; /* 0: the file is missing or damaged */
};

struct stored stored_read(struct job *job, const char *path);
/* Takes a zeroed struct, too. */
void stored_done(struct stored *s);
/* Replaces a file in that folder in one step, durably. */
void stored_write(int folder_fd, const char *name, struct slice manifest);
#endif
