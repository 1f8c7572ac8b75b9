/* host_root.h - the host's files, for a swarmbox that runs in its own container image. I/O.
 *
 * The image contains only swarmbox. It uses the host's iptables, which matches the kind of tables
 * that the engine uses, and the host's list of certificate authorities, which is kept up to
 * date.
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
 * does outside a container. Call it before using a path that the engine mounts. Returns 0, or an
 * error of same_path_compare (model/same_path.h) with the missing `-v` option in msg, which may be
 * NULL. */
[[nodiscard]] int host_root_check(const char *path, struct errmsg *msg);
/* Like host_root_check, but sets *option to the missing `-v` option, in `a`, instead of writing a
 * message. */
[[nodiscard]] int host_root_compare(struct arena *a, const char *path, const char **option);
/* Returns 0 if the absolute path exists on the host, even if this process cannot see it. Returns
 * ERR_NOT_FOUND, without msg, if the host lacks it; or an error of host_root_check. */
[[nodiscard]] int host_root_find(const char *path, struct errmsg *msg);
/* Returns true if this process's file is known to be the host's file at that path. */
bool host_root_is_file(const char *own_path, const char *host_path);
/* As spawn_start. A program that the image lacks runs in the host's root. */
pid_t host_root_spawn(const struct spawn_program *p, struct errmsg *msg);
#endif
