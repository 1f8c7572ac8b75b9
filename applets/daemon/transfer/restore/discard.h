/* discard.h - deletes a volume's old data. I/O; an error ends the job.
 *
 * Old data is content that was replaced by new content (marks.h), or that a move or a failover has
 * left behind. The managers decide what may be deleted, but people and containers may have used it
 * since the node's last report. So the job makes all its checks before it deletes anything:
 *
 * - Nothing is deleted that a running container uses, or that contains a mount point.
 * - The volume's present content is deleted only if it has the version counter that the
 *   managers gave. A user's folder must also be provably unchanged since the counter was written.
 * - If the managers list paths, as for a prune, the job fails if one of the paths has changed.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_DISCARD_H
#define SB_APPLETS_TRANSFER_RESTORE_DISCARD_H
#include "base/strings.h"

struct job_volumes;

/* Carries out TRANSFER_DISCARD, and returns the paths that it has deleted. */
struct strings discard_run(struct job_volumes *volumes);
#endif
