/* links.h - the hard links in a volume, and a symbolic link to one. I/O. */
#ifndef SB_APPLETS_TRANSFER_LINKS_H
#define SB_APPLETS_TRANSFER_LINKS_H
#include "applets/transfer/manifest.h"
#include "base/arena.h"
#include "base/map.h"

/* As manifest_add, but a further name of a file repeats its first entry: the file may have changed
 * since, and readers link only equal entries. firsts: empty at the start of each volume. */
void links_add_entry(struct buf *out, struct map *firsts, const struct manifest_entry *e);
/* Returns 1 if this absolute path, which may be missing, is a name in the root directory. To
 * replace it, a job would need the right to change every file. a: scratch memory. */
int links_is_at_top(struct arena *a, const char *path);
#endif
