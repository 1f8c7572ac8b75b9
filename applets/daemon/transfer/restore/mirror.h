/* mirror.h - makes a folder equal to one volume of a manifest. I/O; an error ends the job (job.h).
 *
 * A forged manifest cannot write outside the folder: each entry is created exclusively, or is known
 * to have been, in a folder that only jobs have written to.
 */
#ifndef SB_APPLETS_TRANSFER_MIRROR_H
#define SB_APPLETS_TRANSFER_MIRROR_H
#include "applets/daemon/transfer/manifest/manifest.h"

struct blocks;
struct job;

/* Writes, durably, only what differs from `old`: the manifest from which the folder was last
 * written. If that lacks the volume, the folder must not exist. from: at the volume's own entry.
 * pool: as from staging_pool. Returns a warning, or NULL. */
const char *mirror_write(struct blocks *blocks, const char *root, struct manifest_reader from,
			 struct slice old, int pool);
/* Gives a file the owner that has these ids in a manifest (owners.h). */
void mirror_set_owner(struct job *job, const char *path, uint32_t uid, uint32_t gid);
#endif
