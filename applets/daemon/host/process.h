/* process.h - finds running containers without the engine; limits. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_PROCESS_H
#define SB_APPLETS_DAEMON_HOST_PROCESS_H
#include <sys/types.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
	/* The daemon's own. Before Linux 5.9, a job closes each number up to it. */
	PROCESS_FILES_SOFT = 65536,
	PROCESS_FILES_HARD = 524288,	/* for lb; systemd's default, and that of tools/units */
};

/*
 * Checks which processes run. lines: "NAME PID CONTAINER-ID\n". Appends to out the lines whose
 * process runs and belongs to that container: with every engine, the path of its cgroup contains
 * the container's id. Processes in another pid namespace than ours count as ended. A process that
 * exists, but whose cgroup this one may not read, counts as running.
 */
void process_living(struct slice lines, struct buf *out);

enum process_origin {
	PROCESS_UNKNOWN,	/* it has ended, or is hidden from this process */
	PROCESS_BESIDE,		/* on the host, or in the same container as this process */
	PROCESS_IN_CONTAINER,
};

/* The files `status` and `cgroup` of a process in /proc. Empty: the file cannot be read. */
struct process_files {
	struct slice status, cgroup;
};

/* Returns where a process runs. Needs no capability. pid 0 is outside of our pid namespace. */
enum process_origin process_find_origin(pid_t pid);
/* Returns the same, from that process's files and our own. */
enum process_origin process_judge_origin(struct process_files other, struct process_files own);
/* Returns the hard limit for open files that the daemon asks for. ceiling: the kernel's. */
uint64_t process_choose_files(uint64_t hard, uint64_t ceiling);
/* Sets the limits for open files, as far as possible: clients soon use up a shell's 1,024. Root may
 * exceed its own hard limit, except under our systemd unit. ERR_LIMIT with msg: the limit stays
 * below `least`. */
int process_raise_files(unsigned least, struct errmsg *msg);
#endif
