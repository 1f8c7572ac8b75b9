/* staging.h - keeps a consistent snapshot of a volume as plain files, for restic. I/O; an error
 * ends the job (job.h).
 *
 *	pool/INODE	each regular file: a reflink if the disk supports that, else a copy
 *	tree/		the volume's folders, with hard links to those files
 *	manifest	describes both; it is missing while they change
 *
 * The snapshot (capture.h) fills the pool instead of a block store. A staging copy is kept for the
 * next backup, and its unchanged files stay untouched, so that restic does not read them again.
 *
 * A bind of a single file is copied whole each time. A backup of live files deletes the staging
 * copy.
 *
 * A staging copy is kept for eight days, or until its volume is removed. It is stored in
 * `_data.backup` beside a volume's folder, or for a project's folder in
 * /var/lib/swarmbox/copies.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_BACKUP_STAGING_H
#define SB_APPLETS_DAEMON_TRANSFER_BACKUP_STAGING_H
#include "applets/daemon/transfer/capture/capture.h"

/* Creates or renews the folder DATA/copies/KIND.ID, with a subfolder `own`, and returns its path.
 * ID is derived from `name`. The daemon removes the folder eight days after this call, together
 * with the folders to which it has links. */
const char *staging_keep(struct job *job, const char *kind, const char *name);
/* Returns true if the last snapshot has left a complete copy of a volume's files in that folder. */
bool staging_is_whole(struct job *job, const char *folder);
/* Returns true if a staging copy of the tree at `root` needs no space, or at most half of the space
 * that the disk has for it. The other half is left for the host's other data. `folder` is the
 * staging copy's folder, which must exist. *planned_bytes is what the job's earlier staging copies
 * will add to that disk; this copy's growth is added to it. */
bool staging_has_room(struct job *job, const char *folder, const char *root,
		      uint64_t *planned_bytes);
/* Makes the staging copies of the order's volumes. folders: one for each, which may be missing. */
void staging_volumes(struct capture *capture, const char *const *folders,
		     const struct capture_pause *pause);
#endif
