/* shadow_pool.h - puts a volume's files into the pool of its shadow (shadow.h), in place of blocks.
 * I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_SHADOW_POOL_H
#define SB_APPLETS_TRANSFER_SHADOW_POOL_H
#include "applets/daemon/transfer/capture/source.h"
#include "applets/daemon/transfer/job/stored.h"

#define SHADOW_POOL_REFLINK _IOW(0x94, 9, int) /* FICLONE of ioctl_ficlone(2) */

struct capture;

struct shadow {
	const char *folder;
	int fd, pool;
	struct stored old;
};

/* Returns the descriptor of the volume's pool; -1: it has blocks. */
int shadow_pool(struct capture *capture, struct slice volume);
/* Puts the file into the pool, and into `data` what stands for this content in place of hashes.
 * Leaves the reader at its end. */
void shadow_pool_file(struct capture *capture, int pool, struct source_reader *r,
		      const struct manifest_entry *e, struct buf *data);
void shadow_pool_link(int pool, const struct manifest_entry *e, const char *path);
#endif
