/* old_content.h - tells whether data that no task uses has changed since the swarm last used it.
 * I/O.
 *
 * A node only reports the result. The managers decide what may be deleted
 * (api/volumes/old_data.h).
 */
#ifndef SB_APPLETS_TRANSFER_OLD_CONTENT_H
#define SB_APPLETS_TRANSFER_OLD_CONTENT_H
#include "applets/daemon/transfer/volumes/job_volumes.h"

/* Describes a content of the volume, without its bytes; in the job's arena. It may read all of the
 * content's folders. displaced: a path of marks_surely_displaced; NULL: the volume's own
 * content. */
struct session_content old_content_examine(struct job_volumes *volumes, const char *name,
					   const char *place, const char *displaced);
#endif
