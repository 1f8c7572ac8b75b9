/* command_runs.h - restarts, stops and starts a project, and drains a node, for the web page. I/O.
 *
 * The page must do exactly what the commands do, so this daemon runs `swarmbox compose` or
 * `swarmbox node update` itself, as a client of its own API. That client's requests have the same
 * author as the page's request. If the browser disconnects, the command continues, because a
 * half-finished stop would help no user. A later command for the same project or node interrupts
 * the running one like Ctrl-C, so that a start that is still waiting cannot undo the later
 * command.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_COMMAND_RUNS_H
#define SB_APPLETS_DAEMON_MANAGING_COMMAND_RUNS_H
#include "applets/lib/cli/author.h"
#include "applets/daemon/server/api_server.h"
#include "applets/lib/step/step.h"

enum { COMMAND_RUNS_MAX = 16 }; /* at once; each is a process */

/* The caller zeroes the struct, and sets the first three fields. */
struct command_runs {
	struct loop *loop;
	struct api_server *server; /* the web page's server */
	const char *api_path;
	struct command_run *open[COMMAND_RUNS_MAX]; /* private */
};

/* Returns true for these requests:
 *
 *	POST /swarm/projects/NAME/compose?do=restart, stop or start, and perhaps &service=KEY
 *	POST /swarm/nodes/ID/availability?do=active or drain, and perhaps &move-volumes=1
 */
bool command_runs_wants(const struct event_request *request);
/* Answers such a request with {"Output"} when the command has ended. After a failure, the status is
 * 409, and "message" has the error. With ?dry-run, the command changes nothing; a drain then prints
 * lines of JSON. */
void command_runs_take(struct command_runs *all, const struct event_request *request,
		       const struct author *author);
/* Returns the author on whose behalf the process runs, valid until the loop's next event, or
 * NULL. */
const struct author *command_runs_author(const struct command_runs *all, pid_t pid);
/* Ends all commands. */
void command_runs_done(struct command_runs *all);
#endif
