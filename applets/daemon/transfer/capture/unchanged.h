/* unchanged.h - tells whether a scan would give the same manifest again. I/O; it writes nothing.
 *
 * This is the scan of an idle round. It lists each folder and looks at each entry, as SCAN_FIRST of
 * scan.h does, and relies on the same stamps. But it follows the manifest in its order, so it needs
 * no index and no second manifest, and it stops at the first difference. Whatever it cannot prove
 * counts as a difference, and a capture then finds out.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_CAPTURE_UNCHANGED_H
#define SB_APPLETS_DAEMON_TRANSFER_CAPTURE_UNCHANGED_H
#include "base/slice.h"

struct job;

/* Returns true if the manifest, with its head, has all that was written to the order's volumes
 * before the call. roots: one for each of these volumes. An error in reading a file on tmpfs ends
 * the job. */
bool unchanged_since(struct job *job, const char *const *roots, struct slice manifest);
#endif
