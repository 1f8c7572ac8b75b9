/* flush.h - answers a request to IMAGE_FLUSH_PATH (images/image_flush.h). I/O.
 *
 * The note of a pull lies among the copies, under a name that their sweeps skip. It has a volatile
 * copy in the run folder, which a boot empties.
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
/* Syncs the pulls whose clients have left, and drops their notes: an orderly stop tears nothing. */
void flush_at_exit(struct arena *a, const struct flush_folders *folders);
#endif
