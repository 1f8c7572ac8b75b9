/* asker.h - tells the manager which client asks for a stream (model/quota.h). I/O. */
#ifndef SB_APPLETS_DAEMON_API_ASKER_H
#define SB_APPLETS_DAEMON_API_ASKER_H
#include "applets/daemon/ports/tls_port.h"
#include "base/buf.h"

/* Returns who is behind a client's socket, which may come from that port. */
struct asker asker_identify(const struct tls_port *port, int fd);
/* Returns the target, in `out` with a first parameter "asker=GROUP.PROCESS" if it may open a
 * stream. */
struct slice asker_mark(const struct tls_port *port, int fd, struct slice target, struct buf *out);
#endif
