/* service_table.h - prints lists of services: service ls, stack services. Pure. */
#ifndef SB_APPLETS_CLI_SERVICE_TABLE_H
#define SB_APPLETS_CLI_SERVICE_TABLE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/rows.h"

/* Requests path ("/services?status=true...") and prints the answer. empty: as in task_table_print.
 * Returns the exit status. */
int service_table_print(struct cli *cli, const char *path, const struct rows_options *o,
			const char *empty);
#endif
