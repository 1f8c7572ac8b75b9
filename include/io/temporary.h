/* temporary.h - removes a command's temporary files when a signal ends its process. I/O.
 *
 * The ending signals are SIGHUP, SIGINT, SIGPIPE, SIGQUIT and SIGTERM. A signal that the process
 * ignores, as under nohup, stays ignored. A forked copy of the process removes nothing.
 */
#ifndef SB_IO_TEMPORARY_H
#define SB_IO_TEMPORARY_H
#include <signal.h>
#include <stdbool.h>

/* A file, or a folder whose files are tracked after it. It need not exist. */
struct temporary {
	volatile int parent_fd; /* the folder that name is relative to, or AT_FDCWD; may change */
	const char *name; /* borrowed */
	bool is_folder;
	struct temporary *older; /* private */
};

/* Until temporary_forget, an ending signal removes t, runs the signal's former handler, and ends
 * the process. */
void temporary_track(struct temporary *t);
/* Stops tracking t, without removing the file. Does nothing if t is not tracked. */
void temporary_forget(struct temporary *t);

struct temporary_hold {
	sigset_t before; /* private */
};

/* Delays the ending signals until temporary_release: for a name that exists only briefly, and from
 * a file's creation to temporary_track. Both keep errno. */
void temporary_hold(struct temporary_hold *h);
void temporary_release(const struct temporary_hold *h);
#endif
