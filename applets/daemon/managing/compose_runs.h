/* compose_runs.h - restarts, stops and starts a project for the web page. I/O.
 *
 * The page must do exactly what the commands do, so this daemon runs `swarmbox compose` itself, as
 * a client of its own API. That client's requests have the author of the page's request. If the
 * browser leaves, the command goes on: half of a stop would help no user. A later command for the
 * same project interrupts it, like Ctrl-C: a start that still waits must not undo that command.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_COMPOSE_RUNS_H
#define SB_APPLETS_DAEMON_MANAGING_COMPOSE_RUNS_H
#include "applets/lib/cli/author.h"
#include "applets/daemon/server/api_server.h"
#include "applets/lib/step/step.h"

enum { COMPOSE_RUNS_MAX = 16 }; /* at once; each is a process */

/* The caller zeroes the struct, and sets the first three fields. */
struct compose_runs {
	struct loop *loop;
	struct api_server *server; /* of the page */
	const char *api_path;
	struct compose_run *open[COMPOSE_RUNS_MAX]; /* private */
};

/* Returns 1 if the request is POST /swarm/projects/NAME/compose. */
int compose_runs_wants(const struct event_request *request);
/* Answers such a request, which has ?do=restart, stop or start, and perhaps ?service=KEY and
 * ?dry-run: with {"Output"} when the command has succeeded, else with 409 and its error. */
void compose_runs_take(struct compose_runs *all, const struct event_request *request,
		       const struct author *author);
/* Returns the author for whom that process runs, until the loop's next event; or NULL. */
const struct author *compose_runs_author(const struct compose_runs *all, pid_t pid);
/* Ends all commands. */
void compose_runs_done(struct compose_runs *all);
#endif
