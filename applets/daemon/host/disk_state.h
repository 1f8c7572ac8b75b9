/* disk_state.h - finds out whether a disk takes writes, without writing to it. I/O.
 *
 * Inodes are nearly out at 3 % and fewer than 100,000. An unfit disk recovers with twice the space
 * or inodes. docs/reference/monitoring.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_HOST_DISK_STATE_H
#define SB_APPLETS_DAEMON_HOST_DISK_STATE_H
#include <stdbool.h>

struct problems;
struct statvfs;

/* Sets or clears PROBLEM_UNFIT_DISK, once for each file system of these folders, of the engine's
 * volumes, and of the root, which may be read-only. engine_dir may be "". */
void disk_state_review(const char *data_dir, const char *engine_dir, struct problems *problems);
/* Returns a static text that says what a file system has run out of, or NULL. If was_full is set,
 * the file system needs twice the usual free space before it counts as recovered. */
const char *disk_state_lack(const struct statvfs *s, bool was_full);
#endif
