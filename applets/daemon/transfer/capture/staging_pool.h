/* staging_pool.h - puts a volume's files into the pool of its staging copy (staging.h), in place of
 * blocks. I/O; an error ends the job.
 *
 * A staging copy is the consistent copy of a volume that restic reads. Its pool is a folder with
 * one file for each inode. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_CAPTURE_STAGING_POOL_H
#define SB_APPLETS_DAEMON_TRANSFER_CAPTURE_STAGING_POOL_H
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/job/manifest_file.h"

#define STAGING_POOL_REFLINK _IOW(0x94, 9, int) /* FICLONE of ioctl_ficlone(2) */

struct capture;

struct staging {
	const char *folder;
	int fd, pool;
	struct manifest_file old;
};

/* Returns the descriptor of the volume's pool, or -1 if the volume is stored as blocks. */
[[nodiscard]] int staging_pool(struct capture *capture, struct slice volume);
/* Puts the file into the pool. Appends to `data` a version of this content, in place of the blocks'
 * hashes. Leaves the reader at the file's end. */
void staging_pool_file(struct capture *capture, int pool, struct volume_reader *r,
		       const struct manifest_entry *e, struct buf *data);
void staging_pool_link(int pool, const struct manifest_entry *e, const char *path);
#endif
