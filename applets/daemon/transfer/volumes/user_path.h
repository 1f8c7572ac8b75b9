/* user_path.h - asks whether a user's path has files, which may lie on any kind of disk. I/O.
 *
 * The path may have millions of names, or lead to an NFS server that is down.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_VOLUMES_USER_PATH_H
#define SB_APPLETS_DAEMON_TRANSFER_VOLUMES_USER_PATH_H
#include "applets/lib/model/table.h"

enum { USER_PATH_NAMES_MAX = 5000 }; /* a walk reads this many names within milliseconds */

/* Returns false if the absolute path is missing, or contains only folders, sockets and
 * placeholders. The folders in `ours` are ignored, and so is what the swarm has put beside them
 * (marks.c). Returns true otherwise, also for a tree that has more than USER_PATH_NAMES_MAX names
 * or cannot be read. */
bool user_path_has_files(struct arena *a, const char *path, const struct strings *ours);
/* Calls `look` in a forked child, and returns its result, from 0 to 255. Returns 0 if the child has
 * not answered after timeout_ms. Call it before the job is confined. */
[[nodiscard]] int user_path_look_within(int timeout_ms, int (*look)(const void *context),
					const void *context);
#endif
