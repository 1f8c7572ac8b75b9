/* service.h - the commands of `swarmbox service`. Pure.
 *
 *	service.c	create update scale rollback rm ls ps: their tables and requests
 *	flags.c		the options of create and update
 *	spec.c lists.c	apply them to a spec; lib/flags parses single values
 *	inspect.c logs.c exec.c
 */
#ifndef SB_APPLETS_SERVICE_SERVICE_H
#define SB_APPLETS_SERVICE_SERVICE_H
#include "applets/lib/cli/cli.h"

extern const struct command service_commands[], task_commands[], image_commands[];

/* exec.c, inspect.c, logs.c */
int service_exec_run(struct cli *cli);
struct session_exec;
/* Completes the options in order->command from the arguments and the terminal. Returns an exit
 * status. */
int service_exec_prepare(struct cli *cli, struct session_exec *order);
extern const struct option service_exec_options[];
int service_inspect_run(struct cli *cli);
extern const struct option service_inspect_options[];
int service_logs_run(struct cli *cli);
extern const struct option service_logs_options[];

struct service_logs_flags {
	int details, follow, timestamps, raw, no_task_ids, no_trunc, no_resolve, requests;
	const char *since, *until, *tail;
	struct option_number format;
};
#endif
