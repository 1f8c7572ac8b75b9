/* runner.h - blocking requests to the engine. I/O; an error ends the job (job_fail.h).
 *
 * restic and lego run for minutes, which is too long for an event loop to wait. So each runs in a
 * container (tool.h), supervised by a job: a process that may block. This part calls only core and
 * cli.
 */
#ifndef SB_APPLETS_RUNNER_RUNNER_H
#define SB_APPLETS_RUNNER_RUNNER_H
#include "base/arena.h"
#include "codec/json.h"

struct runner {
	struct arena *arena; /* for all results */
	const char *engine_path; /* the path of the engine's socket */
	int is_prompt; /* others wait for the job, so the engine gets little time to answer */
	/* Writes to a file that the caller has passed to runner_ask, or ends the job. NULL if the
	 * caller passes none. */
	void (*write)(void *context, int fd, struct slice bytes);
	void *context;
};

/* Sends GET to the engine, with name in place of the format's %s. Returns the answer, or NULL for
 * the status 404. If to_fd is not 0, that file gets the answer, and the result is NULL. */
const struct json *runner_ask(const struct runner *runner, const char *format, const char *name,
			      int to_fd);
/* Sends a request that changes something. Fails unless the status is 2xx or 404. */
void runner_tell(const struct runner *runner, const char *method, const char *target,
		 struct slice body);
#endif
