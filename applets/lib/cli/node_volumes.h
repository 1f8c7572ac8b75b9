/* node_volumes.h - the volumes that keep services on a node that is drained or removed. Pure. */
#ifndef SB_APPLETS_CLI_NODE_VOLUMES_H
#define SB_APPLETS_CLI_NODE_VOLUMES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/table.h"

struct task;

/* The volumes of a drained node at one moment. */
struct node_volumes {
	struct list volumes; /* private: struct volume_answer */
	const char *node_id; /* private */
	/* the number of volumes that are stored on this node and needed by services */
	unsigned count;
	/* volumes that are leaving the node, or being unpacked on their new node */
	unsigned moving;
	unsigned failing; /* moving volumes whose last attempt to copy has failed */
	/* how many of `count` have a copy on another node and are not moving yet, but may still
	 * move */
	unsigned copied;
};

/* Reads the node's volumes into a. 0, or an error of cli_get. */
[[nodiscard]] int node_volumes_read(struct cli *cli, struct arena *a, const char *node_id,
				    struct node_volumes *out, struct errmsg *msg);
/* Returns true if the task needs a volume that is still on the drained node. */
bool node_volumes_holds(const struct node_volumes *s, const struct task *t);
/* Returns true if the task needs a volume that is still on the node and moves with a project. */
bool node_volumes_holds_project(const struct node_volumes *s, const struct task *t);
/* Prints a line on stderr for each volume in `count`, or for its project, with the command that
 * moves it. */
void node_volumes_print(struct cli *cli, const struct node_volumes *s);
/* After `node rm`: prints on stderr what stays on the host, in one line for each project and
 * each other volume. s: from before the removal. */
void node_volumes_print_removed(struct cli *cli, const struct node_volumes *s);
#endif
