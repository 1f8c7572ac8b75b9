/* memory_folder.h - keeps a folder of the runtime folder in memory, for secrets. I/O.
 *
 * A mount hides the files that a folder has. So the daemon mounts only at its start, before it
 * writes a file, and moves into the tmpfs what lies beneath. A running container keeps the files
 * that it has mounted, and finds their copies at the same paths when it starts again.
 *
 * The tmpfs outlives the daemon, as the containers do.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_MEMORY_FOLDER_H
#define SB_APPLETS_DAEMON_WORKING_MEMORY_FOLDER_H
#include "base/err.h"

/* Creates the folder, and mounts a tmpfs there if it is on a disk. The folder stays on the disk if
 * this process may not mount, or if the engine at engine_path would not see the mount. Logs why. */
void memory_folder_make(const char *path, const char *engine_path);
/* Returns 0 if secrets may be written to the folder, or else ERR_DENIED with msg. */
[[nodiscard]] int memory_folder_check(const char *path, struct errmsg *msg);
/* Unmounts the tmpfs, if the folder has one of its own. */
void memory_folder_unmount(const char *path);
#endif
