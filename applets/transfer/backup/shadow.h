/* shadow.h - keeps a volume's files of one moment as plain files, for restic. I/O; an error ends
 * the job (job.h).
 *
 *	pool/INODE	each regular file: a reflink if the disk has these, else a copy
 *	tree/		the volume's folders, with hard links to those files
 *	manifest	describes both; it is missing while they change
 *
 * The capture (capture.h) fills the pool in place of blocks. A shadow stays for the next backup,
 * and its unchanged files stay untouched, so that restic does not read them again.
 *
 * A bind of a single file is copied whole each time. A backup of live files deletes the shadow.
 *
 * docs/reference/restic.md says where a shadow lies, and for how long.
 */
#ifndef SB_APPLETS_TRANSFER_SHADOW_H
#define SB_APPLETS_TRANSFER_SHADOW_H
#include "applets/transfer/capture/capture.h"

/* Returns DATA/copies/KIND.ID, with the folder `own` in it. The daemon removes it eight days after
 * this call, with the folders to which it has links. */
const char *shadow_keep(struct job *job, const char *kind, const char *name);
/* Makes the shadows of the order's volumes. folders: one for each, which may be missing. */
void shadow_volumes(struct capture *capture, const char *const *folders,
		    const struct capture_pause *pause);
#endif
