/* spawn.h - starts programs and copies of this process. I/O.
 *
 * No other file calls fork, exec or their kin; tools/tidy checks that. A new process inherits
 * everything that the struct passed by the caller does not override. The caller waits for it, with
 * waitpid or loop_child.
 */
#ifndef SB_IO_SPAWN_H
#define SB_IO_SPAWN_H
#include <stdbool.h>
#include <sys/types.h>
#include "base/err.h"

/* The path of this process's own binary, even if its file has been replaced. */
#define SPAWN_SELF "/proc/self/exe"

enum {
	SPAWN_NULL = -1, /* as a stream: /dev/null */
	SPAWN_OURS = -2, /* as a stream: the same as in this process */
	SPAWN_FAILED = 127, /* the exit status of a child that cannot run its program */
};

struct loop;

struct spawn_program {
	const char *path; /* NULL: search argv[0] in $PATH */
	const char *root; /* a folder to chroot into, which contains `path`; or NULL */
	const char *const *argv; /* ended by NULL */
	const char *const *environment; /* ended by NULL; NULL: ours */
	/* Standard input, output and error: three descriptors, which stay the caller's, or the
	 * constants above. NULL: ours. */
	const int *streams;
	/* Closes all descriptors above 2, not only those with FD_CLOEXEC; since Linux 5.9. */
	bool closes_others;
	/* Gives the program the signals as they were before this loop's loop_signals; or NULL. */
	const struct loop *loop;
	int ignored_signal, default_signal; /* signals to set to SIG_IGN and to SIG_DFL, or 0 */
	int death_signal; /* the signal that the program gets when its parent ends, or 0 */
};

/*
 * Starts a program, and returns its process id. By then the child has released our descriptors, so
 * epoll forgets those that we close. The time does not depend on the size of this process.
 *
 * With a msg that names the program, and no child to wait for: ERR_NOT_FOUND, ERR_IO (the file
 * cannot run) or ERR_LIMIT (the system gives no process). If this process has no free descriptors,
 * the first two show only as the exit status SPAWN_FAILED.
 */
pid_t spawn_start(const struct spawn_program *p, struct errmsg *msg);
/* Replaces this process by a program. Returns only ERR_NOT_FOUND or ERR_IO, with msg; the
 * descriptors and signals are then those that the program would have had. */
[[nodiscard]] int spawn_replace(const struct spawn_program *p, struct errmsg *msg);

struct spawn_copy {
	/* Closes all descriptors above 2 but those in `kept`. Otherwise the copy would keep the
	 * parent's connections open, and other nodes would not notice at once when the parent
	 * ends. */
	bool closes_others;
	int kept[2]; /* descriptors to keep open; a number below 3 means none */
	bool has_own_session; /* goes to the background: the terminal's signals do not reach it */
	int death_signal; /* the signal that the copy gets when its parent ends, or 0 */
};

/* Copies this process with its memory, but without other threads. Returns 0 in the copy, and the
 * copy's process id here. ERR_LIMIT with msg: the system gives no process. */
pid_t spawn_fork(const struct spawn_copy *c, struct errmsg *msg);
#endif
