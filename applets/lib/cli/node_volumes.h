/* node_volumes.h - the volumes that keep services on a node, for commands that take it away.
 * Pure.
 */
#ifndef SB_APPLETS_CLI_NODE_VOLUMES_H
#define SB_APPLETS_CLI_NODE_VOLUMES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/table.h"

struct task;

/* The volumes of a drained node at one moment. */
struct node_volumes {
	struct list volumes; /* private: struct volume_answer */
	const char *node_id; /* private */
	unsigned count; /* whose home the node is, and that services need */
	unsigned moving; /* that are leaving it, or being unpacked on their new node */
	unsigned failing; /* of those: their last copy has failed */
	unsigned copied; /* of `count`: not moving, but with a copy, so they may still begin to */
};

/* Reads the node's volumes into a. 0, or an error of cli_get. */
[[nodiscard]] int node_volumes_read(struct cli *cli, struct arena *a, const char *node_id,
				    struct node_volumes *out, struct errmsg *msg);
/* Returns 1 if the task needs a volume that is still on the node. */
int node_volumes_holds(const struct node_volumes *s, const struct task *t);
/* The same, if that volume moves with a project. */
bool node_volumes_holds_project(const struct node_volumes *s, const struct task *t);
/* Prints a line on stderr for each volume or project of `count`, with the command to move it. */
void node_volumes_print(struct cli *cli, const struct node_volumes *s);
/* After `node rm`: prints on stderr what stays on the host, in one line for each project and
 * each other volume. s: from before the removal. */
void node_volumes_print_removed(struct cli *cli, const struct node_volumes *s);
#endif
