/* tool.h - runs a third-party program from its image, or a command in a task. I/O; an error ends
 * the job (job_fail.h).
 *
 * The program's container has a read-only root, and stops when the job ends for any reason. Its
 * variables and files reach neither a disk nor `docker inspect`. The image needs sh, cat and sleep.
 * tool_policy.h says what the host adds.
 */
#ifndef SB_APPLETS_LIB_RUNNER_TOOL_H
#define SB_APPLETS_LIB_RUNNER_TOOL_H
#include "applets/lib/runner/runner.h"
#include "docker/logmux.h"
#include "applets/lib/model/table.h"

struct tool_program {
	const char *image; /* pulled if the engine lacks it */
	const char *hostname;
	struct strings command;
	struct labels variables; /* their names must suit a shell */
	struct labels files; /* name in /tmp, which is in memory -> content */
	const char *authorities; /* in PEM, besides the host's; may be NULL */
	struct labels readable,
		writable; /* path in the container -> the host's path, or a volume */
	struct strings capabilities;
	int is_offline; /* else it uses the host's network */
	/* if set, the script first uses up the lowest process ids, so that the program's id differs
	 * from that of earlier runs */
	int has_other_ids;
	/* Gets each line of output, and an empty one at the start and after each silent second. */
	void (*line)(void *context, enum logmux_stream stream, struct slice line);
	/* Gets the number of bytes that the program has read and written so far, including its
	 * connections. Called every 10 seconds, if the kernel counts them. May be NULL. */
	void (*traffic)(void *context, uint64_t bytes);
	void *context;
};

/* Ends the job with ERR_TIMEOUT after that time, whatever it is doing. */
void tool_deadline(uint64_t ms);
/* Returns the program's exit status. */
[[nodiscard]] int tool_run(const struct runner *runner, const struct tool_program *p);
/* Runs a shell command in the task's container, and ends the job if it fails. Either descriptor may
 * be -1. Without an input, the command stops when the job ends for any reason. */
void tool_exec(const struct runner *runner, const char *task_id, const char *command, int input_fd,
	       int output_fd);
bool tool_is_in_registry(const struct runner *runner, const char *image);
#endif
