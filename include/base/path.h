/* path.h - paths of files, as texts. Pure. */
#ifndef SB_BASE_PATH_H
#define SB_BASE_PATH_H
#include "base/arena.h"
#include "base/slice.h"

/* Returns path as an absolute path without "." and "..", in a. A relative path begins in folder. */
const char *path_clean(struct arena *a, const char *folder, struct slice path);
/* Returns a path of proc_pid_mountinfo(5) in a. That table writes some characters, such as a blank,
 * as a backslash and three octal digits. */
const char *path_unescape(struct arena *a, struct slice text);
#endif
