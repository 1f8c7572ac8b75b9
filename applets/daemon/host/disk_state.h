/* disk_state.h - finds out whether a disk accepts writes, without writing to it. I/O.
 *
 * A disk is short of inodes when at most 3 % and fewer than 100,000 are left. A disk that was
 * reported as full counts as recovered once it has twice the minimum of space or inodes.
 * docs/reference/monitoring.md has the rules that users see.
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
