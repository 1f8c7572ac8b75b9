/* absent_logs.h - warns of logs that the manager cannot fetch. Pure. */
#ifndef SB_APPLETS_CLI_ABSENT_LOGS_H
#define SB_APPLETS_CLI_ABSENT_LOGS_H
#include "applets/lib/cli/cli.h"

/* Prints a line on stderr for each node that is not ready and has a container of the tasks that
 * the filters select ("service=ID", "id=ID"). Prints nothing if the API refuses a question. */
void absent_logs_warn(struct cli *cli, const struct strings *filters);
#endif
