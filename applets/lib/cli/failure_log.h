/* failure_log.h - shows what a failing task has last written. Pure. */
#ifndef SB_APPLETS_LIB_CLI_FAILURE_LOG_H
#define SB_APPLETS_LIB_CLI_FAILURE_LOG_H
#include "applets/lib/cli/cli.h"

/* Prints to stderr the last lines and the failed health check of the newest troubled task at that
 * path. Ignores tasks that ended before since_ns, and errors: the command has failed already.
 * With a project, which may be NULL, it first says what has become of the container. */
void failure_log_print(struct cli *cli, const char *project, const char *service,
		       const char *tasks_path, int64_t since_ns);
#endif
