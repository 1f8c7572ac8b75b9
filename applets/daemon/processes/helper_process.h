/* helper_process.h - starts and watches this node's lb, acme, dns, tunnel or standby. I/O.
 *
 * A helper survives the daemon's end, so it serves meanwhile. The next daemon keeps a helper of
 * the same program, and otherwise starts a new one, which takes over.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_HELPER_PROCESS_H
#define SB_APPLETS_DAEMON_PROCESSES_HELPER_PROCESS_H
#include "base/slice.h"
#include "io/file.h"
#include "io/loop.h"
#include "io/sandbox.h"

struct problems;

enum { HELPER_APPLETS = 4 };
/* The helpers but the standby. */
extern const char *const helper_process_applets[HELPER_APPLETS];

/* The caller sets the fields before `loop`. */
struct helper_process {
	const char *applet;	/* "lb", "acme", "dns", "tunnel" or "standby" */
	enum sandbox_user user;	/* of a helper with a folder of its own (io/helper.h); else 0 */
	/* Receives the new lines of the status file in that folder, whose name ends with
	 * status_suffix; maybe in pieces. whole: the file is a new one, so the earlier lines are
	 * void. NULL: the helper has no folder. */
	void (*status)(void *context, struct slice lines, int whole);
	const char *status_suffix;
	void *context;
	const char *api_path;	/* the API's socket, for a helper that uses it; else NULL */
	const char *const *argv;	/* NULL: the usual arguments */
	int input, output;	/* with argv: its standard streams, as in io/spawn.h */
	struct problems *problems;	/* gets a helper that keeps ending; may be NULL */
	int is_outdated;	/* the running process must be replaced, whatever its program */
	struct loop *loop;	/* private, as are the following */
	char netmap[FILE_PATH_MAX + 16];
	struct file_watch status_watch;
	struct file_tail status_tail;
	struct loop_timer status_rest;
	struct loop_child child;
	struct loop_watch adopted;	/* a pidfd */
	struct loop_timer restart, proof;
	char ending[40];	/* how it has ended, until that is logged */
	unsigned ends;		/* in a row, each soon after its start */
	uint64_t started_ms;
	pid_t pid;		/* 0: none runs */
	int is_stopped;		/* do not start it again */
	int is_replaced;	/* its end is wanted, and so is its next start */
	int failure;		/* read: waitpid's status of its last unwanted end, or 0 */
};

/* Prepares the helper's folder, and starts nothing yet. 0, or an error of io/file.h. */
int helper_process_init(struct helper_process *p, struct loop *l, const char *run_dir,
			struct errmsg *msg);
/* Adopts or starts the process, and reports the present status at once. */
void helper_process_start(struct helper_process *p);
/* Reports the status of a process that already runs, and adopts it if it can. */
void helper_process_adopt(struct helper_process *p);
/* Leaves the process running, but does not start it again. */
void helper_process_release(struct helper_process *p);
/* Ends the process, if it runs, and then starts another. */
void helper_process_replace(struct helper_process *p);
/* Sends SIGHUP, if the process runs. */
void helper_process_notify(struct helper_process *p);
/* Sends SIGTERM, also to a process that was not adopted, and does not wait: the helper's open
 * connections may finish. */
void helper_process_stop(struct helper_process *p);

/* For callers without a struct helper_process: name the netmap, return the running helper's
 * process id or 0, and send it SIGTERM. */
void helper_process_netmap(const char *run_dir, char path[FILE_PATH_MAX + 16]);
pid_t helper_process_find(const char *run_dir, const char *applet);
void helper_process_end(const char *run_dir, const char *applet);
#endif
