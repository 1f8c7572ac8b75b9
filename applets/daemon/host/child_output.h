/* child_output.h - keeps a child's output until the child has ended. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_CHILD_OUTPUT_H
#define SB_APPLETS_DAEMON_HOST_CHILD_OUTPUT_H
#include "base/buf.h"

/* Returns a file in memory for the child's output, or -1. Unlike a pipe, it never fills up. */
[[nodiscard]] int child_output_open(void);
/* Appends all that the child has written to fd, and closes fd. fd is from child_output_open, or a
 * pipe that does not block. ERR_LIMIT: out is full. ERR_IO: reading has failed before the end.
 */
[[nodiscard]] int child_output_end(int fd, struct buf *out);
#endif
