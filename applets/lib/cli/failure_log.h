/* failure_log.h - prints the last output of a failing task. Pure. */
#ifndef SB_APPLETS_LIB_CLI_FAILURE_LOG_H
#define SB_APPLETS_LIB_CLI_FAILURE_LOG_H
#include "applets/lib/cli/cli.h"

/* Prints to stderr the last log lines and the failed health check of the newest troubled task at
 * tasks_path. Ignores tasks that ended before since_ns. Ignores errors, because the command has
 * failed already. If project is not NULL, it first reports what happened to the container. */
void failure_log_print(struct cli *cli, const char *project, const char *service,
		       const char *tasks_path, int64_t since_ns);
#endif
