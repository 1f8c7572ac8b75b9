/* flush.h - answers a request to IMAGE_FLUSH_PATH (images/image_flush.h). I/O.
 *
 * A pull in progress is recorded in a note in the folder of the copies, under a name that their
 * sweeps skip. The note has a volatile copy in the runtime folder, which a reboot empties.
 */
#ifndef SB_DAEMON_WORKING_FLUSH_H
#define SB_DAEMON_WORKING_FLUSH_H
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

struct flush_folders {
	const char *engine, *copies, *run;
};

/* Blocks as long as the disks take. Appends the answer to out. ERR_INVALID for a wrong body, or an
 * error of file_write; with msg. */
[[nodiscard]] int flush_answer(const struct flush_folders *folders, struct slice body,
			       struct buf *out, struct errmsg *msg);
/* Syncs the pulls whose clients have disconnected, and removes their notes, because an orderly stop
 * leaves no image damaged. */
void flush_at_exit(struct arena *a, const struct flush_folders *folders);
#endif
