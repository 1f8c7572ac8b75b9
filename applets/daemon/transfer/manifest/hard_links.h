/* hard_links.h - the hard links in a volume. Pure. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_MANIFEST_HARD_LINKS_H
#define SB_APPLETS_DAEMON_TRANSFER_MANIFEST_HARD_LINKS_H
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest.h"

/* Works like manifest_add, but a further name of a file repeats the file's first entry. The file
 * may have changed since then, and readers link only equal entries. `firsts` must be empty at the
 * start of each volume. */
void hard_links_add_entry(struct buf *out, struct append_map *firsts,
			  const struct manifest_entry *e);
#endif
