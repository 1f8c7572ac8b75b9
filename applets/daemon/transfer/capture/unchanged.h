/* unchanged.h - checks whether a scan would give the same manifest again. I/O; it writes nothing.
 *
 * This scan serves the regular check that copies are still current (an idle round). It lists each
 * folder and examines each entry, as SCAN_FIRST of scan.h does, and relies on the same stamps. But
 * it follows the manifest in its order, so it needs no index and no second manifest, and it stops
 * at the first difference. Anything that it cannot prove unchanged counts as a difference, and a
 * full capture then decides.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_CAPTURE_UNCHANGED_H
#define SB_APPLETS_DAEMON_TRANSFER_CAPTURE_UNCHANGED_H
#include "base/slice.h"

struct job;

/* Returns true if the manifest, including its head, contains everything that was written to the
 * order's volumes before the call. `roots` has the folder of each volume. An error in reading a
 * file on tmpfs ends the job. */
bool unchanged_since(struct job *job, const char *const *roots, struct slice manifest);
#endif
