/* tar_walk.h - turns the entries of a volume's manifest into those of a tar archive. Pure.
 *
 * Paths begin with "./", as after `tar -C FOLDER -cf FILE .`. Several volumes follow each other:
 * each begins with the entry "./", or is a single file, whose name has no slash.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_WALK_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_WALK_H
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest.h"
#include "codec/tar.h"

struct tar_walk { /* all private */
	struct buf path;
	size_t ends[MANIFEST_DEPTH_MAX + 1]; /* the path's length at each depth */
	struct append_map links; /* manifest_link_key -> the file's first path */
};

void tar_walk_init(struct tar_walk *w);
void tar_walk_done(struct tar_walk *w);
/* Appends the head of the next entry that manifest_next has returned. Returns true if the file's
 * blocks and their padding must follow, else false. */
bool tar_walk_next(struct tar_walk *w, const struct manifest_entry *e, struct buf *out);
#endif
