/* child_output.h - keeps a child's output until the child has ended. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_CHILD_OUTPUT_H
#define SB_APPLETS_DAEMON_HOST_CHILD_OUTPUT_H
#include "base/buf.h"

/* Returns a file in memory for the child's output, or -1. Unlike a pipe, it never fills up. */
[[nodiscard]] int child_output_open(void);
/* Appends all that the child has written to that file, or to a pipe that does not block, and closes
 * the descriptor. ERR_LIMIT: out is full. ERR_IO: the descriptor gives an error instead of its end.
 */
[[nodiscard]] int child_output_end(int fd, struct buf *out);
#endif
