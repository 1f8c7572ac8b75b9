/* program.h - decides which binary this node runs, and tries a new one. I/O.
 *
 * The installed binary may be read-only: in a container, or under our systemd unit. So an upgrade
 * lives in the data folder:
 *
 *	swarmbox	the binary that the installed one starts in its place, also for commands
 *	swarmbox.base	the installed version at that time; another installed version runs itself
 *	swarmbox.new	a binary before and during its trial
 *	swarmbox.failed	exists while the daemon runs the installed version after crashes
 *
 * For the trial the old process stops its node, and runs the new binary as a child with the same
 * listeners. The child ends when it has worked in the swarm for a moment. Only then does the file
 * get its name, so the old version starts after any crash before. Either way the process keeps
 * its id, which the service manager watches. If the stored binary keeps crashing later, the
 * installed version runs; the file `starts` in the runtime folder counts.
 *
 * Two versions share these files, the environment variables and the exit status: keep them. A
 * version must not convert the data folder during its trial.
 *
 * `swarmbox upgrade` drives the trials. The command changes nothing if a node is down, if no file
 * fits a node's processor, or if the two versions cannot talk to each other.
 *
 * The new binary has 12 seconds to start and work in the swarm. It fails its trial if it finds the
 * swarm or a node below LEVEL_OLDEST. The old process passes on the one line that a trial tells it.
 *
 * A version may also fail later. The command checks the chosen nodes after each step, and stops if
 * a node is not ready or has its old version again. That includes an autonomous worker that falls
 * silent once it has the new binary; the next run skips that worker if it is down.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_PROGRAM_H
#define SB_APPLETS_DAEMON_PROCESSES_PROGRAM_H
#include "applets/daemon/host/config.h"
#include "applets/worker/worker.h"
#include "io/loop.h"

struct program {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct daemon_process *process;
	struct own_node *node;
	struct working *working;
	struct helpers *helpers;
	struct worker_program told;
	/* What follows when the node has stopped for a restart. */
	enum { PROGRAM_SAME, PROGRAM_INSTALLED, PROGRAM_TRIAL, PROGRAM_PASSED } next;
	struct loop_timer timer;
	const char *older_node;	/* as given to program_ready */
};

/* Replaces this process by the data folder's binary, if that applies. args: of the command, which
 * is "init", "join", "manager" or "worker"; ended by NULL. */
void program_choose(const struct daemon_config *c, const char *command, char **args,
		    struct arena *a);
/* Returns the path of the installed binary, which may be another than the running binary. */
const char *program_installed_path(void);
/* Prepares p, and logs the failure of the trial that came before this program.
 * ERR_UNSUPPORTED with msg: it is on trial, and the node's version is below LEVEL_OLDEST. */
int program_init(struct program *p, struct errmsg *msg);
/* Call it before the log is read. ERR_UNSUPPORTED with msg: this program is on trial, and would
 * migrate the manager's data. */
int program_check_data(const struct program *p, struct errmsg *msg);
/* Notes that this program ends in order, not by a crash. */
void program_done(struct program *p);
/* Tells the command that waits for the start. A trial keeps its one line for a failure. */
void program_tell_ready(const struct program *p);
/* The node is ready: begins the proof of a trial, or else removes outdated binaries.
 * older_node: the name of a node that this version refuses (model/older.h), or NULL. */
void program_ready(struct program *p, const char *older_node);
/* Carries out EFFECT_UPGRADE. */
void program_upgrade(struct program *p, struct slice binary);
/* Handles SIGHUP: restarts with the installed binary, if its version has changed. */
void program_reload(struct program *p);
/* Replaces the process of a stopped node by the next program. Returns only if the process must
 * end, with process->status. */
void program_exec_again(struct program *p);
/* The options that name config->tls_files. */
extern const char *const api_tls_options[TLS_FILES];
#endif
