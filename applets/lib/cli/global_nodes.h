/* global_nodes.h - the nodes for which a command waits when a global service changes. Pure.
 *
 * A global service has no replica count, and its new tasks appear one after the other. So the tasks
 * of older specs show how many new tasks to expect. */
#ifndef SB_APPLETS_CLI_GLOBAL_NODES_H
#define SB_APPLETS_CLI_GLOBAL_NODES_H
#include "applets/lib/cli/cli.h"

struct global_nodes {
	struct strings usable; /* ids of the ready and active nodes; an update skips other nodes */
	struct strings occupied; /* the usable nodes with a task that should run, of any spec */
};

/* Reads both lists into a. tasks_path: lists all the service's tasks. Returns 0, or an error of
 * cli_get with msg. */
[[nodiscard]] int global_nodes_read(struct cli *cli, struct arena *a, const char *tasks_path,
				    struct global_nodes *out, struct errmsg *msg);
#endif
