/* absent_logs.h - prints tasks' logs, and fails if one of the tasks' nodes is not ready. Pure. */
#ifndef SB_APPLETS_CLI_ABSENT_LOGS_H
#define SB_APPLETS_CLI_ABSENT_LOGS_H
#include "applets/lib/cli/log_reader.h"

/* The tasks whose logs a command shows. */
struct absent_logs_choice {
	struct strings filters; /* "service=ID" or "id=ID" */
	uint64_t slot; /* the only replica number to show, or 0 for all replicas */
};

/* As log_reader_print, but also returns ERR_UNAVAILABLE with msg if a chosen task has a container
 * on a node that is not ready when the stream ends. A followed stream waits for such a node, and
 * warns of it first. If the API refuses to list the nodes, only the stream's own error counts. */
[[nodiscard]] int absent_logs_print(struct log_reader *r, const char *path, bool follows,
				    const struct absent_logs_choice *choice, struct errmsg *msg);
#endif
