/* links.h - the hard links in a volume. Pure. */
#ifndef SB_APPLETS_TRANSFER_LINKS_H
#define SB_APPLETS_TRANSFER_LINKS_H
#include "applets/daemon/transfer/format/ledger.h"
#include "applets/daemon/transfer/format/manifest.h"

/* As manifest_add, but a further name of a file repeats its first entry: the file may have changed
 * since, and readers link only equal entries. firsts: empty at the start of each volume. */
void links_add_entry(struct buf *out, struct ledger *firsts, const struct manifest_entry *e);
#endif
