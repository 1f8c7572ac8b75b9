/* process.h - finds running containers without the engine; limits. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_PROCESS_H
#define SB_APPLETS_DAEMON_HOST_PROCESS_H
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

/*
 * Checks which processes run. lines: "NAME PID CONTAINER-ID\n". Appends to out the lines whose
 * process runs and belongs to that container: with every engine, the path of its cgroup contains
 * the container's id. Processes in another pid namespace than ours count as ended.
 */
void process_living(struct slice lines, struct buf *out);
/* Raises the limit for open files to `wanted`, or as far as possible: clients soon use up a shell's
 * 1,024. Root may exceed its own hard limit. ERR_LIMIT with msg: the limit stays below `least`. */
int process_raise_files(unsigned wanted, unsigned least, struct errmsg *msg);
#endif
