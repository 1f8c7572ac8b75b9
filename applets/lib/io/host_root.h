/* host_root.h - the host's files, for a swarmbox that runs in its own image. I/O.
 *
 * That image has no other file. The firewall must be changed by the host's own iptables, which
 * knows the engine's kind of tables, and the host's list of authorities is kept up to date.
 */
#ifndef SB_IO_HOST_ROOT_H
#define SB_IO_HOST_ROOT_H
#include <stdbool.h>
#include "io/spawn.h"

/* The image sets this variable. */
#define HOST_ROOT_IN_IMAGE "SWARMBOX_FOREGROUND"

struct arena;

/* Returns true in the image's container. */
bool host_root_is_apart(void);
/* Returns the folder where the container has the host's root; "" on a host, or without that
 * mount. */
const char *host_root_path(void);
/* Checks that an absolute path means the same file to this process and to the engine, as it always
 * does on a host. Call it before using a path that the engine mounts. 0, or an error of
 * same_path_compare (model/same_path.h) with a msg that names the `-v`; msg may be NULL. */
[[nodiscard]] int host_root_check(const char *path, struct errmsg *msg);
/* The same, but instead of a message it gives that option, in `a`. */
[[nodiscard]] int host_root_compare(struct arena *a, const char *path, const char **option);
/* Returns 0 if the host has that absolute path, which this process then need not see;
 * ERR_NOT_FOUND, without msg, if the host lacks it; or an error of host_root_check. */
[[nodiscard]] int host_root_find(const char *path, struct errmsg *msg);
/* Returns true if this process's file is known to be the host's file at that path. */
bool host_root_is_file(const char *own_path, const char *host_path);
/* As spawn_start. A program that the image lacks runs in the host's root. */
pid_t host_root_spawn(const struct spawn_program *p, struct errmsg *msg);
#endif
