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

/* Returns the folder where the container has the host's root; "" on a host, or without that
 * mount. */
const char *host_root_path(void);
/* As spawn_start. A program that the image lacks runs in the host's root. */
pid_t host_root_spawn(const struct spawn_program *p, struct errmsg *msg);
#endif
