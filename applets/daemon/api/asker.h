/* asker.h - tells the manager which client asks for a stream (model/quota.h). I/O. */
#ifndef SB_APPLETS_DAEMON_API_ASKER_H
#define SB_APPLETS_DAEMON_API_ASKER_H
#include "applets/daemon/ports/tls_port.h"
#include "base/buf.h"

/* Identifies the process and process group of the client at fd. If the connection is relayed by the
 * TLS port, the port supplies the identity. */
struct asker asker_identify(const struct tls_port *port, int fd);
/* Returns the request's target. If the request may open a stream, the result is a copy in `out`
 * whose first query parameter is "asker=GROUP.PROCESS". */
struct slice asker_mark(const struct tls_port *port, int fd, struct slice target, struct buf *out);
#endif
